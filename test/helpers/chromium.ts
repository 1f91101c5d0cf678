import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {Readable, Writable} from 'node:stream'
import {setTimeout as sleep} from 'node:timers/promises'

/** An answer or an event of the DevTools protocol. */
interface Message {
  readonly id?: number
  readonly result?: unknown
  readonly error?: unknown
  readonly method?: string
  readonly params?: unknown
}

/** One page in the headless `chromium` of the PATH. */
export class Chromium {
  readonly #profile = mkdtempSync(join(tmpdir(), 'quorate-chromium-'))
  readonly #process = spawn(
    'chromium',
    [
      ...['--headless', '--disable-gpu', '--disable-dev-shm-usage', '--remote-debugging-pipe'],
      ...['--disable-background-networking', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND'],
      `--user-data-dir=${this.#profile}`,
      // Chromium has no sandbox for root.
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
    ],
    {stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe']},
  )
  readonly #closed = once(this.#process, 'close')
  readonly #messages: Message[] = []
  #sent = 0
  #sessionId: string | undefined

  constructor() {
    let rest = ''
    const output = this.#process.stdio[4] as Readable
    output.setEncoding('utf8').on('data', (text: string) => {
      const parts = (rest + text).split('\0')
      rest = parts.pop() ?? ''
      this.#messages.push(...parts.map(part => JSON.parse(part) as Message))
    })
  }

  /** Loads a page, and records its requests, errors and dialogs. */
  async open(url: string): Promise<void> {
    const target = await this.send<object>('Target.createTarget', {url: 'about:blank'})
    const attached = await this.send<{sessionId: string}>('Target.attachToTarget', {...target, flatten: true})
    this.#sessionId = attached.sessionId
    for (const domain of ['Page', 'Network', 'Runtime', 'Log']) await this.send(`${domain}.enable`)
    await this.send('Page.setLifecycleEventsEnabled', {enabled: true})
    const {loaderId} = await this.send<{loaderId: string}>('Page.navigate', {url})
    await this.#until(() =>
      this.events<{name: string; loaderId: string}>('Page.lifecycleEvent').find(
        event => event.name === 'load' && event.loaderId === loaderId,
      ),
    )
  }

  async send<T>(method: string, params: object = {}): Promise<T> {
    const id = ++this.#sent
    const input = this.#process.stdio[3] as Writable
    input.write(`${JSON.stringify({id, method, params, sessionId: this.#sessionId})}\0`)
    const {result, error} = await this.#until(() => this.#messages.find(message => message.id === id))
    if (error !== undefined) throw new Error(`${method}: ${JSON.stringify(error)}`)
    return result as T
  }

  async evaluate(expression: string): Promise<unknown> {
    const {result} = await this.send<{result: {value: unknown}}>('Runtime.evaluate', {
      expression,
      returnByValue: true,
    })
    return result.value
  }

  events<T>(name: string): readonly T[] {
    return this.#messages.filter(({method}) => method === name).map(({params}) => params as T)
  }

  async close(): Promise<void> {
    this.#process.kill()
    await this.#closed
    rmSync(this.#profile, {recursive: true, force: true, maxRetries: 10})
  }

  async #until<T>(find: () => T | undefined): Promise<T> {
    for (;;) {
      const found = find()
      if (found !== undefined) return found
      const ended = this.#process.exitCode ?? this.#process.signalCode
      if (ended !== null) throw new Error(`chromium ended with ${ended}`)
      await sleep(20)
    }
  }
}
