/**
 * Finds keys whose versions are split across several LevelDB tables. Versions of Samsa without `SnapshotOrder` could
 * create such keys. Their old values may already have reappeared, or may reappear at the next compaction.
 */

/**
 * Matches a line of LevelDB's table list: "number:size['smallest' @ sequence : type .. 'largest' @ sequence : type]".
 */
const tablePattern = /^ \d+:\d+\['(.*)' @ \d+ : \d \.\. '(.*)' @ \d+ : \d\]$/gm

/**
 * Returns the keys that are the last key of one table and the first key of another. `tables` is the value of LevelDB's
 * "leveldb.sstables" property.
 */
export function splitKeys(tables: string): readonly Buffer[] {
  const ranges = Array.from(tables.matchAll(tablePattern), ([, first = '', last = '']) => ({ first, last }))
  const begun = new Map<string, number>()
  for (const { first } of ranges) begun.set(first, (begun.get(first) ?? 0) + 1)
  const split = ranges.filter(({ first, last }) => (begun.get(last) ?? 0) > (first === last ? 1 : 0))
  return Array.from(new Set(split.map(({ last }) => last)), unescapeKey)
}

/** LevelDB shows bytes other than printable ASCII as \xNN. */
function unescapeKey(text: string): Buffer {
  return Buffer.from(
    text.replace(/\\x([0189a-f][0-9a-f]|7f)/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))),
    'latin1',
  )
}
