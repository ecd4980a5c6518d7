import t from 'tap'
import { quorumListing } from '../../lib/client/admin/quorum-liveness.ts'
import { delay } from '../../lib/io/delay.ts'
import { VirtualClock } from '../support/clock.ts'

const cases = {
  'does not wait for a voter': [{ nodeId: 1 }, { observers: [], seconds: 0 }],
  'does not wait for a listed observer': [{ listedAt: 0 }, { observers: [2], seconds: 0 }],
  'waits for an observer that has paused': [{ listedAt: 2000 }, { observers: [2], seconds: 2 }],
  'waits for an observer after a long election': [
    { electedAt: 9000, listedAt: 10_000 },
    { observers: [2], seconds: 10 },
  ],
  'gives up on a node that is down': [{}, { observers: [], seconds: 5 }],
  'obeys a shorter timeout': [{ timeoutMs: 1000 }, { observers: [], seconds: 1 }],
}

for (const [name, [given, expected]] of Object.entries(cases))
  t.test(name, async (t) => {
    const { nodeId = 2, electedAt = 0, listedAt = Infinity, timeoutMs = 30_000 } = given
    const clock = new VirtualClock()
    const describe = async () => {
      if (clock.monotonic() < electedAt) await delay(clock, electedAt)
      return { voters: [{ id: 1 }], observers: clock.monotonic() >= listedAt ? [{ id: 2 }] : [] }
    }
    const { observers } = await quorumListing(describe, nodeId, clock, timeoutMs)
    t.strictSame({ observers: observers.map(({ id }) => id), seconds: Math.round(clock.monotonic() / 1000) }, expected)
  })
