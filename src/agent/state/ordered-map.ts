import BTreeModule from 'sorted-btree'

// The package is CommonJS, so its class is a property of the default import.
const BTree = BTreeModule.default

/** A value of an ordered map: immutable, with its key inside. Keys are ordered by UTF-16 code units. */
export interface Keyed {
  readonly key: string
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Values in the order of their keys. Forks share memory until one of them changes, so a fork costs nothing. */
export class OrderedMap<V extends Keyed> {
  readonly #tree

  constructor(tree = new BTree<string, V>(undefined, compare)) {
    this.#tree = tree
  }

  get size(): number {
    return this.#tree.size
  }

  /** A copy of this map. Neither map sees later changes of the other. */
  fork(): OrderedMap<V> {
    return new OrderedMap(this.#tree.clone())
  }

  get(key: string): V | undefined {
    return this.#tree.get(key)
  }

  /** Sets a value and returns the previous one. */
  set(value: V): V | undefined {
    const old = this.#tree.get(value.key)
    this.#tree.set(value.key, value)
    return old
  }

  /** Deletes a key and returns its value. */
  delete(key: string): V | undefined {
    const old = this.#tree.get(key)
    if (old !== undefined) this.#tree.delete(key)
    return old
  }

  /** Values in order, beginning at the key `from`. Do not change the map during the iteration; fork it first. */
  *from(from: string): IterableIterator<V> {
    for (const [, value] of this.#tree.entries(from)) yield value
  }

  /** Like `prefixed`, but faster if all values are needed. */
  forPrefix(prefix: string, visit: (value: V) => void): void {
    const last = this.#tree.maxKey()
    if (last === undefined) return
    this.#tree.forRange(prefix, last, true, (key, value) =>
      key.startsWith(prefix) ? void visit(value) : {break: true},
    )
  }

  /** Values whose keys start with `prefix`, in order. Do not change the map during the iteration. */
  *prefixed(prefix: string): IterableIterator<V> {
    for (const value of this.from(prefix)) {
      if (!value.key.startsWith(prefix)) return
      yield value
    }
  }
}
