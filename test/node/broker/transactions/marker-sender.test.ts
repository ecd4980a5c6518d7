/** The marker sender tracks a transaction exactly until it is complete, so that each marker is sent once. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import { partitionKey } from '../../../../lib/common/ids.ts'
import { MarkerSender } from '../../../../lib/node/broker/transactions/marker-sender.ts'
import type { MetadataImage } from '../../../../lib/node/metadata/image.ts'
import { keepingLogger, partition } from '../../../storage/stores.ts'
import { SimulatedClock } from '../../quorum/simulated-time.ts'

const topicPartition = partition(1)
const topicsById = new Map([[topicPartition.topicId, { partitions: [{ leader: 1, leaderEpoch: 0 }] }]])

/** Creates a sender whose requests stay in flight until the test responds to them. */
function senderWithHeldRequests() {
  const requests: ((errors: readonly ErrorName[]) => void)[] = []
  const sender = new MarkerSender({
    clock: new SimulatedClock(),
    logger: keepingLogger(),
    image: () => ({ topicsById }) as unknown as MetadataImage,
    write: () => new Promise((resolve) => void requests.push(resolve)),
  })
  return {
    requests,
    async commit(decidedMs: number) {
      sender.send({
        transactionalId: 'billing',
        producerId: 7,
        producerEpoch: 0,
        coordinatorEpoch: 0,
        outcome: 'commit',
        transactionVersion: 1,
        partitions: new Map([[partitionKey(topicPartition), topicPartition]]),
        decidedMs,
        isCurrent: () => true,
        written: () => Promise.resolve(),
      })
      await turn()
    },
    async acknowledge(request: number) {
      requests[request]?.(['NONE'])
      await turn()
    },
  }
}

t.test('sends the marker of a transaction that commits in the same millisecond as the previous one', async (t) => {
  const sender = senderWithHeldRequests()
  await sender.commit(1000)
  await sender.acknowledge(0)
  await sender.commit(1000)
  t.equal(sender.requests.length, 2)
})

t.test('does not resend an in-flight marker when the previous transaction completes late', async (t) => {
  const sender = senderWithHeldRequests()
  await sender.commit(1000)
  await sender.commit(2000)
  await sender.acknowledge(0)
  await sender.commit(2000)
  t.equal(sender.requests.length, 2)
})
