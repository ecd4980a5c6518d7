/**
 * Tests that the small caches of a node evict their oldest entries at their size limit. It covers the caches that have
 * no test file of their own.
 */
import t from 'tap'
import { MessageOrder } from '../../lib/node/broker/transactions/message-order.ts'
import type { RequestOutcome } from '../../lib/node/quorum/controller-codec.ts'
import { RepeatedRequests } from '../../lib/node/quorum/repeated-requests.ts'
import { FlushedEnd } from '../../lib/node/replication/flushed-end.ts'
import type { PeerIdentity } from '../../lib/node/rpc/types.ts'
import type { NodeLogStore } from '../../storage/store/log-store.ts'
import type { StoredLog } from '../../storage/log/stored-log.ts'
import { defaultLimits } from '../../storage/limits.ts'
import { openTestStore, partition } from '../storage/stores.ts'
import { tinyBatch } from '../support/tiny-batch.ts'

t.test('a broker remembers the last transaction marker request of at most 1,000 senders', async (t) => {
  const order = new MessageOrder()
  for (let startedMs = 0; startedMs <= 1000; startedMs++) order.accepts({ sender: 1, startedMs, number: 5 })
  t.equal(order.accepts({ sender: 1, startedMs: 1, number: 4 }), false)
  t.equal(order.accepts({ sender: 1, startedMs: 0, number: 4 }), true)
})

t.test('the controller caches the outcomes of at most 2,000 requests per node', async (t) => {
  const requests = new RepeatedRequests()
  const sender = { nodeId: 1, incarnationId: 'one' } as PeerIdentity
  const decided: number[] = []
  const send = (number: number): Promise<RequestOutcome> =>
    requests.once(sender, number, async () => ({ kind: 'answered', response: {}, endOffset: decided.push(number) }))
  for (let number = 1; number <= 2001; number++) await send(number)
  t.strictSame([(await send(2)).kind, (await send(1)).kind, decided.length], ['answered', 'refused', 2001])
})

t.test(
  'a replica remembers a limited number of truncations, and never reports unflushed records as flushed',
  async (t) => {
    const flushed = new FlushedEnd(0)
    flushed.truncatedTo(10)
    const oldMark = flushed.mark(1000)
    for (let offset = 20; offset <= 200; offset += 10) flushed.truncatedTo(offset)
    flushed.flushed(oldMark)
    t.equal(flushed.endOffset, 10)
    flushed.flushed(flushed.mark(1000))
    t.equal(flushed.endOffset, 1000)
  },
)

t.test('the store caches at most 256 index pages', async (t) => {
  const store = await openTestStore(undefined)
  t.teardown(() => store.close())
  const logs = store.logs as NodeLogStore
  const log = (await logs.open(partition(1))) as StoredLog
  await log.append(Array.from({ length: 258 * defaultLimits.pageEntries }, (_, base) => tinyBatch({ base })))
  await logs.checkpoint()
  await logs.pages.walk(log.state, 0, () => true)
  t.equal(logs.pages.pages.size, 256)
})
