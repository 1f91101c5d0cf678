import {nearest} from '../../common/nearest.js'

/** What each provider can be told. Those with a `!` are required. */
const PROVIDERS = {
  dns: ['name!', 'port'],
  'dns-srv': ['name!', 'service'],
  'consul-kv': ['address', 'key', 'token'],
  'etcd-kv': ['address', 'key'],
  aws: ['tag_key!', 'tag_value!', 'region', 'addr_type', 'access_key_id', 'secret_access_key', 'endpoint'],
  gce: ['tag_value!', 'project_name', 'zone_pattern', 'credentials_file'],
} as const

export type ProviderName = keyof typeof PROVIDERS

/** A source of addresses, such as `provider=aws tag_key=consul tag_value=server`. */
export interface Provider {
  readonly name: ProviderName
  readonly settings: Readonly<Record<string, string>>
}

/** Whether a text names a provider, not an address. */
export const isProviderText = (text: string): boolean => /(^|\s)provider=/.test(text)

/** One setting. A value with spaces has quotes. */
const PAIR = /\s*([a-z_]+)=(?:"((?:[^"\\]|\\.)*)"|([^\s"]*))(?=\s|$)/y

/**
 * Parses a provider with its settings (`Parse`, hashicorp/go-discover config.go). Returns the problem if it cannot be
 * used. The problem repeats no value, because some are secret.
 */
export function parseProvider(text: string): Provider | string {
  const settings: Record<string, string> = {}
  PAIR.lastIndex = 0
  for (let end = 0; end < text.trimEnd().length; end = PAIR.lastIndex) {
    const pair = PAIR.exec(text)
    if (pair === null) return 'write a provider as provider=NAME SETTING=VALUE, with quotes around spaces'
    settings[pair[1] ?? ''] = pair[2]?.replace(/\\(.)/g, '$1') ?? pair[3] ?? ''
  }
  const {provider = '', ...rest} = settings
  if (!isProvider(provider))
    return `there is no provider '${provider.slice(0, 40)}'; use ${Object.keys(PROVIDERS).join(', ')}`
  const known: readonly string[] = PROVIDERS[provider]
  const names = known.map(name => name.replace('!', ''))
  const unknown = Object.keys(rest).find(name => !names.includes(name))
  if (unknown !== undefined) {
    const similar = nearest(unknown, names)
    const hint = similar === undefined ? `it has ${names.join(', ')}` : `did you mean ${similar}?`
    return `provider ${provider} has no setting ${unknown.slice(0, 40)}; ${hint}`
  }
  // A failed request would write the password to the log
  if ([rest['address'], rest['endpoint']].some(url => url?.includes('@')))
    return `provider ${provider} takes no user or password in its address`
  const missing = known.find(name => name.endsWith('!') && !rest[name.slice(0, -1)])
  return missing === undefined
    ? {name: provider, settings: rest}
    : `provider ${provider} needs ${missing.slice(0, -1)}`
}

const isProvider = (name: string): name is ProviderName => Object.hasOwn(PROVIDERS, name)
