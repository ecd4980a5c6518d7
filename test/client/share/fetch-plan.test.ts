/** Tests how free handlers are divided among brokers, and how long each fetch may wait. */
import t from 'tap'
import { type FetchSource, planFetches } from '../../../lib/client/share/fetch-plan.ts'

const now = 100_000
const idle = {
  isReady: true,
  isProductive: false,
  fetchedAt: 0,
  hasPendingAcks: false,
  holdsRecords: false,
  lockDurationMs: 30_000,
}

function plan(freeHandlers: number, silenceMs: number, ...changes: Partial<FetchSource>[]) {
  const sources = changes.map((change) => ({ ...idle, ...change }))
  const fetches = planFetches(sources, { now, freeHandlers, receivedAt: now - silenceMs, maxWaitMs: 600 })
  return sources.map((source) => fetches.get(source)).map((fetch) => fetch && [fetch.maxRecords, fetch.maxWaitMs])
}

t.strictSame(plan(7, 0, {}), [[7, 600]], 'a single broker gets all handlers and the full wait')
t.strictSame(plan(0, 0, {}), [undefined], 'nothing is fetched without a free handler')
t.strictSame(plan(7, 100, { holdsRecords: true }), [[7, 25]], 'the wait is short while records are held')
t.strictSame(plan(7, 9000, { holdsRecords: true, lockDurationMs: 1000 }), [[7, 250]], 'a wait leaves time to renew')
t.strictSame(plan(7, 9000, { hasPendingAcks: true }), [[7, 5]], 'a confirmation is not delayed')
t.strictSame(
  plan(4, 9000, {}, {}, {}),
  [
    [2, 600],
    [1, 600],
    [1, 600],
  ],
  'idle brokers share the handlers',
)
t.strictSame(
  plan(1, 9000, { fetchedAt: 2 }, { fetchedAt: 1 }, { fetchedAt: 3 }),
  [undefined, [1, 200], undefined],
  'brokers take turns, and share the wait, if there are too few handlers',
)
t.strictSame(
  plan(4, 0, { isProductive: true, fetchedAt: now }, { fetchedAt: now - 10 }, { fetchedAt: now - 60 }),
  [[2, 5], undefined, [2, 0]],
  'while one broker has records, the others are asked only occasionally and do not wait',
)
