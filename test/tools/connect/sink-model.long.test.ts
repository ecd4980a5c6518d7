/** The SQL sink against a model of its table: see sink-model.ts. */
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { bundleMutant, type Edit } from '../../support/mutation.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { faultOf } from './sink-model.ts'

t.setTimeout(600_000)

const roundCount = rounds(4)
const first = chooseSeed()

const servers = { MariaDB: await startMariadb(), PostgreSQL: await startPostgres() }
t.teardown(async () => {
  for (const server of Object.values(servers)) await server?.stop()
})

for (const [name, server] of Object.entries(servers))
  t.test(name, { skip: server === undefined && `${name} is not installed` }, async (t) => {
    if (server === undefined) return
    for (let seed = first; seed < first + roundCount; seed++) {
      const fault = await faultOf(seed, server.url).catch((error: unknown) => String((error as Error).stack))
      t.equal(fault, undefined, repeatRoundCommand(seed))
      if (fault !== undefined) break
    }
  })

const sql = 'lib/tools/connect/connectors/sql'
const bugs: Readonly<Record<string, Edit>> = {
  'rows that exchange unique values wait for ever': {
    file: `${sql}/apply.ts`,
    find: "if (this.#mode === 'upsert') await this.#exchange()",
    replace: '',
  },
  'unique values that are taken are faults of the records': {
    file: `${sql}/apply.ts`,
    find: "fault === 'reference' || (fault === 'unique' && this.#mode !== 'insert')",
    replace: "fault === 'reference'",
  },
  'later changes of a row do not wait for it': {
    file: `${sql}/apply.ts`,
    find: 'if (error !== undefined) this.#waiting.push',
    replace: 'if (error === null) this.#waiting.push',
  },
  'the last change of a row is taken for all of it': {
    file: `${sql}/apply.ts`,
    find: 'earlier === undefined ? row : mergeRows(earlier, row)',
    replace: 'row',
  },
  'a row that was deleted is written': { file: `${sql}/apply.ts`, find: 'work.rows.delete(id)', replace: '' },
  'only columns that may be null give up their values': {
    file: `${sql}/table.ts`,
    find: 'column.isNullable ? null : unusedValue(column.type, number)',
    replace: 'null',
  },
  'long values that were left alone are written': {
    file: `${sql}/table.ts`,
    find: 'isKept ? unchanged : column',
    replace: 'column',
  },
  'base64 is text': { file: `${sql}/values.ts`, find: 'schema === undefined && isBase64(data)', replace: 'false' },
  'the last day of the year 9999 is in 1978': {
    file: `${sql}/times.ts`,
    find: 'size < 1e13 || isForever',
    replace: 'size < 1e13',
  },
  'fractions are rounded': { file: `${sql}/values.ts`, find: 'if (whole === undefined &&', replace: 'if (false &&' },
  'an upsert changes whoever has the unique value': {
    file: `${sql}/dialects.ts`,
    find: 'const guard = isSafe',
    replace: 'const guard = isSafe || true',
  },
  'keys of new tables ignore case': {
    file: `${sql}/dialects.ts`,
    find: 'collate ${binaryCollation}`',
    replace: 'collate utf8mb4_general_ci`',
  },
}

const skip = Object.values(servers).includes(undefined) && 'PostgreSQL or MariaDB is not installed'

t.test('planted bugs are found', { skip }, async (t) => {
  const outfile = 'dist-test/sink-mutant.mjs'
  for (const [title, edit] of Object.entries(bugs)) {
    await bundleMutant(title, [edit], {
      entryPoints: ['./test/tools/connect/sink-model.ts'],
      outfile,
      packages: 'external',
    })
    const mutant = (await import(`${pathToFileURL(outfile).href}?${encodeURIComponent(title)}`)) as {
      readonly faultOf: typeof faultOf
    }
    let found: string | undefined
    for (let seed = 1; seed <= 30 && found === undefined; seed++)
      for (const server of Object.values(servers))
        found ??= server && (await mutant.faultOf(seed, server.url).catch((error: unknown) => String(error)))
    t.ok(found, title)
  }
})
