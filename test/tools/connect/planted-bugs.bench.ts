/**
 * `node dist-test/tools/connect/planted-bugs.bench.js` plants bugs in the connectors and reports which of them the
 * random-table test detects. Arguments select bugs by name. Each takes several seconds, so this is not part of the
 * suite.
 */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { bundleMutant } from '../../support/mutation.ts'
import { startPostgres } from './databases.ts'
import type { roundTrip } from './round-trip.ts'

const postgres = 'lib/tools/connect/connectors/postgres'
const mutants: Readonly<Record<string, readonly [file: string, find: string, replace: string]>> = {
  'microseconds are padded like milliseconds': [
    `${postgres}/times.ts`,
    "text.slice(9).padEnd(6, '0')",
    "text.slice(9).padEnd(3, '0')",
  ],
  'money loses its sign': [`${postgres}/values.ts`, "(text.startsWith('-') ? '-' : '')", "''"],
  'unchanged large values are lost when the key changes': [
    `${postgres}/events.ts`,
    'mayBeUnseen || (before !== undefined && this.idOf(before) !== this.idOf(after))',
    'mayBeUnseen',
  ],
  'a key change does not delete the old key': [
    `${postgres}/events.ts`,
    "(row.kind === 'd' || isMoved)",
    "(row.kind === 'd')",
  ],
  'the replica identity index is ignored': [
    `${postgres}/recorder.ts`,
    'identity.length === 0 ? (current?.keys ?? [])',
    'identity.length >= 0 ? (current?.keys ?? []).map(() => "id")',
  ],
  'partitions get their own topics': [`${postgres}/capture.ts`, '...(table.ancestors ?? [])', ''],
  'BC years are off by one': [`${postgres}/times.ts`, 'isBc ? 1 - year', 'isBc ? -year'],
  '24:00 becomes 00:00': [
    `${postgres}/times.ts`,
    'return seconds * 1_000_000',
    'return (seconds % 86_400) * 1_000_000',
  ],
  'bit strings have the wrong byte order': [`${postgres}/values.ts`, ", 'hex').reverse()", ", 'hex')"],
  'nulls in arrays become strings': [
    `${postgres}/values.ts`,
    'value === null ? null : read',
    "value === null ? 'NULL' : read",
  ],
  'binary placeholders are written as values': [
    `${postgres}/placeholder.ts`,
    'return data.equals(bytes)',
    'return false',
  ],
  'unchanged large values become null in an upsert': [
    'lib/tools/connect/connectors/sql/table.ts',
    'isKept ? unchanged',
    'isKept ? null',
  ],
}

const server = await startPostgres()
if (server === undefined) throw new Error('PostgreSQL is not installed.')
const names = process.argv.slice(2)
let seed = Number(process.env['SEED'] ?? 1)
let detected = 0
const chosen = Object.entries(mutants).filter(([name]) => names.length === 0 || names.includes(name))
for (const [name, [file, find, replace]] of chosen) {
  const outfile = resolve(`dist-test/mutants/round-trip-${seed}.js`)
  const options = { entryPoints: ['test/tools/connect/round-trip.ts'], outfile, packages: 'external' as const }
  await bundleMutant(name, [{ file, find, replace }], options)
  const module = (await import(pathToFileURL(outfile).href)) as { readonly roundTrip: typeof roundTrip }
  let what: string | undefined
  for (const last = seed + 4; what === undefined && seed < last; seed++)
    what = await module.roundTrip(server, { seed, tables: 40, statements: 60, crashes: 0 }).then(
      ({ differing }) => differing[0],
      (error: unknown) => {
        if (error instanceof ReferenceError) throw new Error(`${name} does not run`, { cause: error })
        return String(error)
      },
    )
  if (what !== undefined) detected++
  console.log(`${what === undefined ? 'SURVIVES' : 'found   '} ${name}: ${what?.slice(0, 200) ?? ''}`)
}
console.log(`${detected} of ${chosen.length} found`)
await server.stop()
process.exit(detected === chosen.length ? 0 : 1)
