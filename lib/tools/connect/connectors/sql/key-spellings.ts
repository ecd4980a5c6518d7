/**
 * Keeps one row for each group of a query in a table with a text key. A key has two spellings: its column's value, such
 * as `2026-12-01`, and the canonical record key, such as `2026-12-01T00:00:00.000Z`, which version 0.7 has written.
 */
import { addTo } from '../../../../common/lists.ts'
import type { Cells, Change } from './changes.ts'
import type { Table } from './table.ts'

type TableChange = Change & { readonly table: Table }

interface Ambiguous<C> {
  readonly change: C
  readonly named: string
  readonly canonical: string
}

const keysPerQuery = 256
const sampledKeys = 100

/** Returns the changes with the spelling that their rows already have. A new row follows the table's other rows. */
export async function withStoredSpellings<C extends TableChange>(
  changes: readonly C[],
  warn: (text: string) => void,
): Promise<readonly C[]> {
  const byTable = new Map<Table, Ambiguous<C>[]>()
  for (const change of changes) {
    const { table, key, canonicalKey } = change
    if (canonicalKey === undefined || !table.hasTextKey) continue
    const [named, canonical] = [textOf(table, key), textOf(table, canonicalKey)]
    if (named !== undefined && canonical !== undefined && named !== canonical)
      addTo(byTable, table, { change, named, canonical })
  }
  const respelled = new Map<C, C>()
  for (const [table, ambiguous] of byTable) {
    const stored = await storedKeys(table, [
      ...new Set(ambiguous.flatMap(({ named, canonical }) => [named, canonical])),
    ])
    const sample = await table.readKeys(sampledKeys)
    for (const { change, named, canonical } of ambiguous) {
      if (stored.has(named) && stored.has(canonical))
        warn(
          `${table.name} has two rows for some groups, and those with the long spelling of the key are outdated: delete them`,
        )
      const isUsual = sample.length > 0 && sample.every((key) => shapeOf(key) === shapeOf(canonical))
      if (stored.has(named) || !(stored.has(canonical) || isUsual)) continue
      const { canonicalKey: key = change.key, row } = change
      respelled.set(change, { ...change, key, row: row && new Map([...row, ...key]) })
    }
  }
  return respelled.size === 0 ? changes : changes.map((change) => respelled.get(change) ?? change)
}

/** Returns undefined for a key that does not fit its column. The caller rejects its record later. */
function textOf(table: Table, key: Cells): string | undefined {
  try {
    return String([...table.convert(key).values()][0])
  } catch {
    return undefined
  }
}

async function storedKeys(table: Table, keys: readonly string[]): Promise<ReadonlySet<string>> {
  const stored = new Set<string>()
  for (let start = 0; start < keys.length; start += keysPerQuery) {
    // Equal lengths let the server reuse one prepared statement.
    const among = Array.from({ length: keysPerQuery }, (_, index) => keys[start + index] ?? keys[start] ?? '')
    for (const key of await table.readKeys(2 ** 30, among)) stored.add(key)
  }
  return stored
}

const shapeOf = (key: string): string => key.replace(/\d/g, '0')
