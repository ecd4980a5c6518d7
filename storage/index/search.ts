/** Binary search in the sorted lists of the index. */

/** Returns the index of the first item for which `isAfter` is true, or the length of the list if there is none. */
export function firstIndex<T>(items: readonly T[], isAfter: (item: T) => boolean): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isAfter(items[middle] as T)) high = middle
    else low = middle + 1
  }
  return low
}
