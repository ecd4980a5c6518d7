/** Lists of consecutive integers. */

/** Returns the integers from `from` up to but excluding `to`. With one argument, the list starts at 0. */
export function range(...bounds: [to: number] | [from: number, to: number]): number[] {
  const [from, to] = bounds.length === 1 ? [0, bounds[0]] : bounds
  return Array.from({ length: Math.max(0, to - from) }, (_, index) => from + index)
}
