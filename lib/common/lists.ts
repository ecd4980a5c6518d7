/** Helpers for arrays and maps of arrays. */

/** Appends a value to the list for a key, and creates the list if necessary. */
export function addTo<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** The values that occur more than once. */
export function repeatedIn<V>(values: Iterable<V>): ReadonlySet<V> {
  const seen = new Set<V>()
  const repeated = new Set<V>()
  for (const value of values) (seen.has(value) ? repeated : seen).add(value)
  return repeated
}

/** Whether two lists have the same values in the same order. */
export function isSameList<V>(a: readonly V[], b: readonly V[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index])
}

/** Compares strings by UTF-16 code unit, like the default sort of JavaScript and Java, regardless of locale. */
export function byCodeUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** Removes the `count` oldest items from a set, and returns them. */
export function takeFirst<T>(items: Set<T>, count: number): T[] {
  const taken: T[] = []
  for (const item of items) {
    if (taken.length === count) break
    taken.push(item)
    items.delete(item)
  }
  return taken
}
