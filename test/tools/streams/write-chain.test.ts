/** Checks the state of stream programs against the simulated LevelDB, which can lose any unflushed write. */
import t from 'tap'
import { beginChain } from '../../../lib/tools/streams/state/write-chain.ts'
import { seeded } from '../../support/seed.ts'
import { StoredDatabase } from '../../support/stored-database.ts'

t.test('a position survives a power loss exactly if all writes before it do', async (t) => {
  const position = Buffer.from('p')
  const positions = { gte: position, lt: Buffer.from('q') }
  const outcomes = new Map<string, number | undefined>()
  for (let seed = 1; seed <= 200; seed++) {
    const stored = new StoredDatabase()
    const database = {
      write: async (operations, sync) =>
        stored.write(
          operations.map(({ key, value }) => [key, value]),
          sync,
        ),
      scan: ({ gte, lt }) => [stored.range(gte, false, lt, Infinity)],
    }
    const write = await beginChain(database, positions)
    for (const n of [1, 2, 3])
      await write([Buffer.of(n), position].map((key) => ({ type: 'put', key, value: Buffer.of(n) })))
    stored.losePower(seeded(seed), 0.5)
    await beginChain(database, positions)
    outcomes.set([1, 2, 3].filter((n) => stored.get(Buffer.of(n)) !== undefined).join(''), stored.get(position)?.[0])
  }
  t.equal(outcomes.size, 8, 'every subset of the writes has survived once')
  t.strictSame(Object.fromEntries([...outcomes].filter(([, kept]) => kept !== undefined)), { 1: 1, 12: 2, 123: 3 })
})
