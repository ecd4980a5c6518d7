/** A reader of events leaves a broker that is cut off or behind, and reports a log that has become shorter. */
import t from 'tap'
import { EventReader, ReplacedClusterError } from '../../lib/client/events/event-reader.ts'
import { range } from '../support/range.ts'

/** Each broker has one event for each offset, and a request takes a second. The reader starts on the first broker. */
function follower(from, brokers) {
  let now = 0
  const connections = brokers.map((broker, id) => ({
    address: `host:${id}`,
    async request(_, { fromOffset }) {
      const { endOffset, hasController = true, timestamp = 1 } = broker
      now += 1000
      const events = Buffer.from(
        JSON.stringify(
          range(endOffset)
            .slice(fromOffset)
            .map((offset) => ({ offset, timestamp })),
        ),
      )
      const nextOffset = Math.max(fromOffset, endOffset)
      return { errorCode: 0, clusterId: 'c', events, nextOffset, endOffset, hasController }
    },
  }))
  const cluster = {
    deps: { clock: { monotonic: () => now } },
    anyBroker: async () => connections[0],
    broker: async (id) => connections[id],
    metadata: async () => ({ brokers: brokers.map((_, id) => ({ id, host: 'host', port: id })) }),
  }
  return new EventReader(cluster, { from, since: -1, wantsRecords: false }).follow()
}

async function offsetsOf(pages, count = 10) {
  const offsets = []
  for (const _ of range(count)) offsets.push(...(await pages.next()).value.events.map(({ offset }) => offset))
  return offsets
}

t.test('continues on another broker', async (t) => {
  const others = {
    'cut off': [{ endOffset: 5, hasController: false }, { endOffset: 7 }],
    behind: [{ endOffset: 2 }, { endOffset: 7 }],
  }
  for (const [name, brokers] of Object.entries(others))
    t.strictSame(await offsetsOf(follower(5, brokers)), [5, 6], name)
})

t.test('fails if all current brokers end before its position, but waits for those without a controller', async (t) => {
  const error = await offsetsOf(follower(5, [{ endOffset: 3 }, { endOffset: 3 }])).catch((thrown) => thrown)
  t.type(error, ReplacedClusterError)
  t.strictSame(await offsetsOf(follower(5, [{ endOffset: 3, hasController: false }])), [])
})

t.test('a short lag is forgotten', async (t) => {
  const broker = { endOffset: 3 }
  const pages = follower(5, [broker])
  await offsetsOf(pages, 2)
  broker.endOffset = 6
  t.strictSame(await offsetsOf(pages), [5])
})

t.test('fails if the next broker has another entry at the offset of the last event', async (t) => {
  for (const timestamp of [1, 2]) {
    const brokers = [{ endOffset: 5 }, { endOffset: 7, timestamp }]
    const pages = follower(0, brokers)
    await offsetsOf(pages, 1)
    brokers[0].hasController = false
    const result = await offsetsOf(pages).catch((error) => error instanceof ReplacedClusterError)
    t.strictSame(result, timestamp === 1 ? [5, 6] : true)
  }
})
