/** Checks the SQL sink against a model of its table. See sink-model.ts. */
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { bundleMutant, type Edit } from '../../support/mutation.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { findMismatch } from './sink-model.ts'

const roundCount = rounds(4)
const first = chooseSeed()

const servers = { MariaDB: await startMariadb(), PostgreSQL: await startPostgres() }
t.teardown(async () => {
  for (const server of Object.values(servers)) await server?.stop()
})

for (const [name, server] of Object.entries(servers))
  t.test(
    `the table in ${name} matches the model`,
    { skip: server === undefined && `${name} is not installed` },
    async (t) => {
      if (server === undefined) return
      for (let seed = first; seed < first + roundCount; seed++) {
        const fault = await findMismatch(seed, server.url).catch((error: unknown) => String((error as Error).stack))
        t.equal(fault, undefined, repeatRoundCommand(seed))
        if (fault !== undefined) break
      }
    },
  )

const sql = 'lib/tools/connect/connectors/sql'
const bugs: Readonly<Record<string, Edit>> = {
  'rows that swap unique values wait forever': {
    file: `${sql}/apply.ts`,
    find: "if (this.#mode === 'upsert') await this.#exchange()",
    replace: '',
  },
  'unique violations reject the record instead of deferring it': {
    file: `${sql}/apply.ts`,
    find: "fault === 'reference' || (fault === 'unique' && this.#mode !== 'insert')",
    replace: "fault === 'reference'",
  },
  'later changes overtake a deferred change of the same row': {
    file: `${sql}/apply.ts`,
    find: 'if (error !== undefined) this.#waiting.push',
    replace: 'if (error === null) this.#waiting.push',
  },
  'a change replaces an earlier change of other columns': {
    file: `${sql}/batching.ts`,
    find: 'mayReplace && step.row === undefined',
    replace: 'mayReplace',
  },
  'a deleted row is written anyway': {
    file: `${sql}/batching.ts`,
    find: 'all.map(({ key }) => key)',
    replace: '[]',
  },
  'only nullable columns release their unique values': {
    file: `${sql}/table.ts`,
    find: 'column.isNullable ? null : unusedValue(column.type, number)',
    replace: 'null',
  },
  'placeholders for unchanged values are written': {
    file: `${sql}/table.ts`,
    find: 'isKept ? unchanged : column',
    replace: 'column',
  },
  'base64 is stored as text': {
    file: `${sql}/values.ts`,
    find: 'schema === undefined && isBase64(data)',
    replace: 'false',
  },
  'the configured time unit is ignored': {
    file: `${sql}/time-units.ts`,
    find: "units.get('')",
    replace: 'undefined',
  },
  'fractions are rounded': { file: `${sql}/values.ts`, find: 'if (whole === undefined &&', replace: 'if (false &&' },
  'an upsert overwrites the row that has the unique value': {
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

t.test('the model-based test of the SQL sink detects every planted bug', { skip }, async (t) => {
  const outfile = 'dist-test/sink-mutant.mjs'
  for (const [title, edit] of Object.entries(bugs)) {
    await bundleMutant(title, [edit], {
      entryPoints: ['./test/tools/connect/sink-model.ts'],
      outfile,
      packages: 'external',
    })
    const mutant = (await import(`${pathToFileURL(outfile).href}?${encodeURIComponent(title)}`)) as {
      readonly findMismatch: typeof findMismatch
    }
    let problem: string | undefined
    for (let seed = 1; seed <= 30 && problem === undefined; seed++)
      for (const server of Object.values(servers))
        problem ??= server && (await mutant.findMismatch(seed, server.url).catch((error: unknown) => String(error)))
    t.ok(problem, title)
  }
})
