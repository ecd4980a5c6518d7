/** Reads the output of a persistent query. */

/** Returns the sorted values of a stream, or the values that remain after a table has been compacted. */
export function outputRows(
  kind: 'stream' | 'table',
  records: readonly { readonly key: string | null; readonly value: unknown }[],
): string[] {
  const latest = new Map(records.map(({ key, value }) => [key, value]))
  const values =
    kind === 'stream' ? records.map(({ value }) => value) : [...latest.values()].filter((value) => value !== null)
  return values.map((value) => JSON.stringify(value)).sort()
}
