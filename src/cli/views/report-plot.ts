import {compareNames, printable} from '../../common/text.js'
import type {LogPoint} from '../../rescue/apply/journal.js'
import {formatTime} from './text.js'

const HEIGHT = 220
/** The area of the lines. Around it is room for indexes, times and names. */
const AREA = {left: 80, right: 590, top: 24, bottom: 194}
const TEXT_HEIGHT = 16
const LETTER_WIDTH = 8

/** The text without characters that mean something in HTML, and without those that would not be seen. */
export const escapeHtml = (text: string): string =>
  printable(text, 4000).replaceAll(/[&<>"']/g, character => `&#${character.charCodeAt(0)};`)

/** Maps values between `from` and `to` to positions between `start` and `end`. */
const scale =
  (from: number, to: number, start: number, end: number) =>
  (value: number): number =>
    to === from ? (start + end) / 2 : Math.round(start + ((value - from) / (to - from)) * (end - start))

const textAt = (x: number, y: number, anchor: 'start' | 'middle' | 'end', text: string): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${escapeHtml(text)}</text>`

/** The time of the day. The date is in the timeline. */
const clockText = (atMs: number): string => formatTime(atMs).slice(-9)

/** The last log index of each server over time, as SVG. It grows with the names of the servers. */
export function renderLogPlot(points: readonly LogPoint[], leaderBackMs: number | undefined): string {
  const times = points.map(({atMs}) => atMs)
  const indexes = points.map(({index}) => index)
  const [first, last] = [Math.min(...times), Math.max(...times)]
  const [low, high] = [Math.min(...indexes), Math.max(...indexes)]
  const x = scale(first, last, AREA.left, AREA.right)
  const y = scale(low, high, AREA.bottom, AREA.top)

  const hosts = [...new Set(points.map(({host}) => host))].sort(compareNames)
  const ends = new Map<number, string[]>()
  const lines = hosts.map(host => {
    const own = points.filter(point => point.host === host).sort((a, b) => a.atMs - b.atMs)
    const end = own.at(-1)?.index ?? 0
    ends.set(end, [...(ends.get(end) ?? []), host])
    // A log keeps its end until the next observation.
    const steps = own.map(
      ({atMs, index}, at) => `${at === 0 ? 'M' : 'H'}${x(atMs)}${at === 0 ? ' ' : 'V'}${y(index)}`,
    )
    return `<path class="line" d="${steps.join('')}"/>`
  })
  let above = -TEXT_HEIGHT
  const labels = [...ends]
    .sort(([a], [b]) => b - a)
    .flatMap(([index, names]) =>
      names.map(name => {
        above = Math.max(above + TEXT_HEIGHT, y(index) + 4)
        return textAt(AREA.right + 8, above, 'start', `${name}: ${index}`)
      }),
    )
  const width = AREA.right + 16 + LETTER_WIDTH * Math.max(...hosts.map(host => `${host}: ${high}`.length))
  const height = Math.max(HEIGHT, above + TEXT_HEIGHT)
  const grid = [...new Set([low, high])].flatMap(index => [
    `<path class="grid" d="M${AREA.left} ${y(index)}H${AREA.right}"/>`,
    textAt(AREA.left - 8, y(index) + 4, 'end', String(index)),
  ])
  const isBackInView = leaderBackMs !== undefined && leaderBackMs > first && leaderBackMs < last
  const leader = isBackInView
    ? [
        `<path class="event" d="M${x(leaderBackMs)} ${AREA.top - 8}V${AREA.bottom}"/>`,
        textAt(x(leaderBackMs), AREA.top - 12, 'middle', `leader since ${clockText(leaderBackMs)}`),
      ]
    : []
  return [
    `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="Last log index of each server over time">`,
    ...grid,
    ...leader,
    ...lines,
    ...labels,
    textAt(AREA.left, AREA.bottom + 20, 'start', clockText(first)),
    textAt(AREA.right, AREA.bottom + 20, 'end', clockText(last)),
    '</svg>',
  ].join('\n')
}
