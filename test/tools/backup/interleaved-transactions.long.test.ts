/** Restores randomly interleaved transactions to random times, and expects exactly those that had ended by then. */
import t from 'tap'
import { Producer } from '../../../lib/client/index.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { backUp, newLocation, start } from './support.ts'

const random = seeded(chooseSeed())
const firstTime = Date.now() - 600_000
const steps = 200

t.test(
  `transactions stay whole; repeat with ${repeatRoundCommand(random.seed).replace('ROUNDS_FACTOR=0 ', '')}`,
  async (t) => {
    const [node, location] = await Promise.all([start(t, { topics: { a: { partitions: 3 } } }), newLocation(t)])
    const writers = ['x', 'y', 'z'].map((transactionalId) => ({
      producer: new Producer({ ...node.address, transactionalId }),
      transaction: undefined,
      timestamps: [] as number[],
    }))
    t.teardown(() => Promise.all(writers.map(({ producer }) => producer.close())))
    /** The last timestamp of the transaction of each committed record. */
    const endOf = new Map<number, number>()
    const end = async (writer, outcome: 'commit' | 'abort') => {
      await writer.transaction?.[outcome]()
      for (const timestamp of writer.timestamps) endOf.set(timestamp, writer.timestamps.at(-1))
      Object.assign(writer, { transaction: undefined, timestamps: [] })
    }
    for (let step = 0; step < steps; step++) {
      const writer = random.pick(writers)
      const timestamps = [0, 1].map((index) => firstTime + 2 * step + index)
      const partition = random.below(3)
      writer.transaction ??= await writer.producer.beginTransaction()
      await writer.transaction.send(
        'a',
        timestamps.map((timestamp) => ({ value: 'x', partition, timestamp })),
      )
      writer.timestamps.push(...timestamps)
      if (random.below(3) === 0) await end(writer, random.pick(['commit', 'commit', 'commit', 'abort']))
      if (random.below(50) === 0) await backUp(node.client, location)
    }
    for (const writer of writers) await end(writer, 'commit')
    await backUp(node.client, location)

    const committed = await node.records('a')
    for (let round = 0; round < rounds(10); round++) {
      const time = firstTime + random.below(2 * steps)
      const { records } = await node.json(`restore ${location} --backup 0s --until ${time} --rename a=b${round}`)
      const expected = committed.filter(({ timestamp }) => endOf.get(timestamp) <= time)
      t.strictSame([await node.records(`b${round}`), records], [expected, expected.length])
    }
  },
)
