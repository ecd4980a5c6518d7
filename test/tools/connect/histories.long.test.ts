/**
 * Runs random histories on PostgreSQL through capture, topics and the SQL sink. Each copy must equal its table, or the
 * status must name the difference, and a new snapshot must then repair it. A seed fixes the statements and the faults,
 * but not their timing relative to the connector.
 */
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { postgresVersion } from './databases.ts'
import { History } from './histories/history.ts'
import { startPipeline } from './histories/pipeline.ts'
import { converters } from './histories/values.ts'

const concurrency = 4
/** The number of histories after which the servers are replaced, which bounds the number of topics. */
const perPipeline = 32

t.test(
  'copies equal their tables after random histories',
  { skip: postgresVersion < 15 && 'PostgreSQL 15 is not installed' },
  async (t) => {
    const seeds = Array.from({ length: rounds(converters.length) }, (_, round) => chooseSeed() + round)
    const isComplete = seeds.length >= converters.length
    const counts = new Map<string, number>()
    while (seeds.length > 0) {
      const pipeline = await startPipeline()
      const queue = seeds.splice(0, perPipeline).values()
      const runAll = async (): Promise<void> => {
        for (const seed of queue) {
          const history = new History(pipeline, seed)
          const faults = await history.run().catch((error: unknown) => [String(error)])
          t.strictSame(faults, [], repeatRoundCommand(seed), { history: history.trace })
          for (const action of history.actions) counts.set(action, (counts.get(action) ?? 0) + 1)
        }
      }
      await Promise.all(Array.from({ length: concurrency }, runAll)).finally(pipeline.stop)
    }
    t.comment(JSON.stringify(Object.fromEntries(counts)))
    if (isComplete)
      t.ok(
        counts.has('repair') && [...counts.keys()].some((action) => action.endsWith('during a snapshot')),
        'snapshots were interrupted, and copies were repaired',
      )
  },
)
