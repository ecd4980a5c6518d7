/** Replicates random tables and compares them with their copies. With an even seed, the database crashes twice. */
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { startPostgres } from './databases.ts'
import { roundTrip } from './round-trip.ts'

const tables = 20
const statements = 40
const roundCount = rounds(2)

const server = await startPostgres()
t.teardown(() => server?.stop())

t.test(
  'replicated copies of random tables match the originals',
  { skip: server === undefined && 'PostgreSQL is not installed' },
  async (t) => {
    if (server === undefined) return
    const first = chooseSeed()
    for (let round = 0; round < roundCount; round++) {
      const seed = first + round
      const crashes = seed % 2 === 0 ? 2 : 0
      const { differing, rows, records } = await roundTrip(server, { seed, tables, statements, crashes })
      t.strictSame(differing, [], repeatRoundCommand(seed))
      t.comment(`${records} records, ${rows} rows`)
    }
  },
)
