/** Compares a table with its copy in SQL. */
import type { Database } from '../../../../lib/tools/connect/connectors/sql/database.ts'

/** One way in which a copy differs. */
export interface Difference {
  readonly text: string
  /** The warning that must be in the connector's status. */
  readonly warning: RegExp
  /** Whether the record format cannot represent the value, so that a new snapshot does not help. */
  readonly isInherent?: boolean
}

/** Returns the differences between `public.NAME` and `copy.NAME`. */
export async function differencesOf(
  database: Database,
  name: string,
  converter: string,
): Promise<readonly Difference[]> {
  const query = async (sql: string) => (await database.run(sql)).rows as Record<string, string | null>[]
  const [source, copy] = [`public.${name}`, `copy.${name}`]
  const copies = `copies of ${source} may`
  const differences: Difference[] = []
  for (const [what, sql, warning] of [
    ['lacks', `select id from ${source} except select id from ${copy}`, `${copies} lack rows`],
    [
      'keeps',
      `select id from ${copy} except select id from ${source}`,
      `${copies} keep removed|"${name}" was truncated|keep its rows in ${source}\\b`,
    ],
    ['repeats', `select id from ${copy} group by id having count(*) > 1`, `${copies} have duplicate rows`],
  ] as const) {
    const rows = await query(sql)
    if (rows.length > 0)
      differences.push({
        text: `${copy} ${what} ${rows.length} rows, such as ${rows[0]!['id']}`,
        warning: new RegExp(warning),
      })
  }
  const columns = await query(
    `select attname as name, atttypid::regtype as type from pg_attribute where attrelid = '${source}'::regclass and attnum > 0 and not attisdropped`,
  )
  const pairs = columns.map(({ name, type }) => `('${name}', '${type}', s.${name}::text, c.${name}::text)`)
  const changed = await query(`select name, type, left(a, 60) as a, left(b, 60) as b, min(id) as id
    from ${source} s join (select *, count(*) over (partition by id) as copies from ${copy}) c using (id),
    lateral (values ${pairs.join()}) v (name, type, a, b) where a is distinct from b and copies = 1 group by 1, 2, 3, 4`)
  for (const { name: column, type, a, b, id } of changed) {
    const isInherent =
      (a === 'NaN' && b === null && converter.includes('JSON')) ||
      a === `[0:1]=${b}` ||
      (a === null && b === '{}' && converter === 'Protobuf')
    const outdated = `${copies} (have outdated values in column ${column}\\b|lack rows or updates)`
    const warning = new RegExp(isInherent ? `${source} has [\\w ]+ in column ${column}\\b|${outdated}` : outdated)
    differences.push({ text: `${copy}.${column} (${type}) of row ${id} is ${b} instead of ${a}`, warning, isInherent })
  }
  return differences
}
