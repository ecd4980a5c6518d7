/** A possible loss in the transaction log fences only the producers that existed before it. */
import t from 'tap'
import { complete } from '../../../../lib/common/steps.ts'
import { ProducerIds } from '../../../../lib/node/broker/produce/producer-ids.ts'
import { createTransactionShard } from '../../../../lib/node/coordinator/transactions/shard.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { imageOf, replay } from '../../../../lib/node/metadata/replay.ts'
import { snapshotRecords } from '../../../../lib/node/metadata/snapshot.ts'

/** Returns the producers that a coordinator without any records fences after a loss. */
function fencedIn({ firstIdAfterLoss }, producers): string[] {
  const shard = createTransactionShard()
  shard.markPossibleLoss()
  const context = { now: { wallMs: 0, monotonicMs: 0 }, settings: {}, firstIdAfterLoss }
  return Object.keys(producers).filter((name) => {
    const request = { kind: 'endTransaction', transactionalId: name, producerId: producers[name], outcome: 'abort' }
    return shard.handle(request, undefined, 1, context).replies[0].answer.error === 'PRODUCER_FENCED'
  })
}

t.test('the boundary follows each loss, and survives a snapshot', async (t) => {
  const apply = (...records) => (quorum.image = replay(quorum.image, [{ epoch: 1, records }]).image)
  const quorum = {
    image: emptyImage,
    async request() {
      const first = quorum.image.nextProducerId + 5000
      apply({ type: 'producerIds', brokerId: 1, nextProducerId: first + 1000 })
      return { first, count: 1000 }
    },
  }
  for (const name of ['__transaction_state', 'orders'])
    apply(
      { type: 'topic', topicId: name, name },
      { type: 'partition', topicId: name, partition: 0, replicas: [1], leaderEpoch: 0 },
    )
  const lose = (topicId) => apply({ type: 'partitionChange', topicId, partition: 0, leader: 1, election: 'lastKnown' })
  const ids = new ProducerIds(quorum, 1)
  // A restored quorum has forgotten the allocation of the second id.
  const producers = { before: await ids.next(), forgotten: 7000 }
  lose('__transaction_state')
  producers.after = await ids.next()
  lose('orders')
  await quorum.request()
  for (const image of [quorum.image, complete(imageOf(snapshotRecords(quorum.image), 9, 1))])
    t.strictSame(fencedIn(image, producers), ['before', 'forgotten'])
  lose('__transaction_state')
  t.strictSame(fencedIn(quorum.image, producers), ['before', 'forgotten', 'after'])
})
