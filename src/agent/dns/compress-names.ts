import {byteString} from '../../formats/byte-string.js'

const HEADER_BYTES = 12
const LABEL_MAX = 63
/** The first two bits of a pointer are set, and the other 14 are a place in the message. */
const POINTER = 0xc000
const PLACES_MAX = 0x4000
/** Types of records whose data begins with names that can be pointers, and how many. */
const NAMES: ReadonlyMap<number, number> = new Map([
  [2, 1], // NS
  [5, 1], // CNAME
  [6, 2], // SOA
  [12, 1], // PTR
])
const SRV = 33
/** Priority, weight and port come before the name. */
const SRV_NUMBERS = 6

/** Where the name at `at` ends. Undefined if it is cut off or contains a pointer. */
export function endOfName(bytes: Uint8Array, at: number): number | undefined {
  for (let end = at; ;) {
    const length = bytes[end]
    if (length === undefined || length > LABEL_MAX) return undefined
    end += length + 1
    if (length === 0) return end
  }
}

/**
 * Inserts a question into a response without one, and replaces names that were there before by pointers (RFC 1035,
 * 4.1.4). dns-packet writes every name in full, and then only half of the records fit into a packet.
 */
export function compressNames(response: Uint8Array, question: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(response.length + question.length)
  bytes.set(response.subarray(0, HEADER_BYTES))
  bytes.set(question, HEADER_BYTES)
  bytes.set(response.subarray(HEADER_BYTES), HEADER_BYTES + question.length)
  // The message only gets shorter, so it is rewritten in place
  const view = new DataView(bytes.buffer)
  const text = byteString(bytes)
  const places = new Map<string, number>()
  let [read, written] = [0, 0]

  const copy = (count: number): void => {
    bytes.copyWithin(written, read, read + count)
    read += count
    written += count
  }
  const copyName = (canPoint = true): void => {
    const end = endOfName(bytes, read) ?? bytes.length
    while (bytes[read] !== 0) {
      const rest = text.slice(read, end)
      const place = places.get(rest)
      if (place === undefined && written < PLACES_MAX) places.set(rest, written)
      else if (place !== undefined && canPoint) {
        view.setUint16(written, POINTER | place)
        written += 2
        read = end
        return
      }
      copy((bytes[read] ?? 0) + 1)
    }
    copy(1)
  }

  copy(HEADER_BYTES)
  view.setUint16(4, 1)
  copyName()
  copy(4)
  while (read < bytes.length) {
    copyName()
    const type = view.getUint16(read)
    copy(8)
    const lengthAt = written
    const end = read + 2 + view.getUint16(read)
    copy(2)
    for (let names = NAMES.get(type) ?? 0; names > 0; names--) copyName()
    if (type === SRV) {
      copy(SRV_NUMBERS)
      copyName(false)
    }
    copy(end - read)
    view.setUint16(lengthAt, written - lengthAt - 2)
  }
  return bytes.subarray(0, written)
}
