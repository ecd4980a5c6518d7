/** Operations on lists of offset ranges that are sorted by their start. They keep the other fields of a range. */
import type { OffsetRange } from '../corruption.ts'

export const byStart = (a: OffsetRange, b: OffsetRange): number => a.from - b.from

/** Returns the parts of the ranges that are inside `bounds`. */
export function inside<Range extends OffsetRange>(ranges: readonly Range[], bounds: OffsetRange): readonly Range[] {
  if (ranges.length === 0) return ranges
  return ranges
    .map((range) => ({ ...range, from: Math.max(range.from, bounds.from), to: Math.min(range.to, bounds.to) }))
    .filter(({ from, to }) => from < to)
}

/** Returns the parts of the ranges that are outside `bounds`. */
export function outside<Range extends OffsetRange>(ranges: readonly Range[], bounds: OffsetRange): readonly Range[] {
  if (ranges.length === 0) return ranges
  return [...inside(ranges, { from: 0, to: bounds.from }), ...inside(ranges, { from: bounds.to, to: Infinity })]
}

/** Sorts ranges, and combines those that touch. If `maxRanges` is reached, the last one covers all others. */
export function merged(ranges: readonly OffsetRange[], maxRanges = Infinity): readonly OffsetRange[] {
  const result: { readonly from: number; to: number }[] = []
  for (const { from, to } of ranges.toSorted(byStart)) {
    const last = result.at(-1)
    if (last !== undefined && (from <= last.to || result.length === maxRanges)) last.to = Math.max(last.to, to)
    else result.push({ from, to })
  }
  return result
}
