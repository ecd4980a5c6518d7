/** A reader of events leaves a broker that is cut off or behind, and reports a log that has become shorter. */
import t from 'tap'
import { EventReader, ReplacedClusterError } from '../../lib/client/events/event-reader.ts'
import { range } from '../support/range.ts'

/** Each broker has one event for each offset, and a request takes a second. The reader starts on the first broker. */
function follower(from, brokers) {
  let now = 0
  const connections = brokers.map(({ endOffset, hasController = true }, id) => ({
    address: `host:${id}`,
    async request(_, { fromOffset }) {
      now += 1000
      const events = Buffer.from(
        JSON.stringify(
          range(endOffset)
            .slice(fromOffset)
            .map((offset) => ({ offset })),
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

async function offsetsOf(pages) {
  const offsets = []
  for (const _ of range(10)) offsets.push(...(await pages.next()).value.events.map(({ offset }) => offset))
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
