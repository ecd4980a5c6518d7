/** Repairs a replica through a broker's `LogRepairs`, which decides what the repair may give up. */
import { requestCodec, responseCodec } from '../../../../lib/node/broker/corruption/batch-copies.ts'
import { LogRepairs } from '../../../../lib/node/broker/corruption/log-repairs.ts'
import { keepingLogger } from '../../stores.ts'
import type { Replica } from './replica.ts'

/** Resolves after the first attempt of broker 1, whose partition has the given state, to repair from broker 2. */
export function repairAsBroker(own: Replica, source: Replica, state: object): Promise<void> {
  return new Promise((resolve, reject) => {
    const { log, highWatermark } = own
    const partition = {
      ...{ log, highWatermark, replica: { log }, topicPartition: log.topicPartition, defect: 'unreadable' },
      image: { leader: 1, replicas: [1, 2], isr: [1, 2] },
      repaired: resolve,
      report: reject,
      ...state,
    }
    let attempts = 0
    const repairs = new LogRepairs({
      nodeId: 1,
      logs: own.store.logs,
      quorum: { image: { brokers: new Map([[2, { fenced: false }]]) } },
      clock: { after: (_, attempt) => void (attempts++ === 0 ? queueMicrotask(attempt) : resolve()) },
      logger: keepingLogger(),
      find: () => partition,
      async askForBatches(_, { header }) {
        const { batches, compaction } = await source.copiesOf(requestCodec.decode(header))
        return { header: responseCodec.encode({ isSound: true, compaction }), attachments: batches }
      },
      onFailure: reject,
    })
    repairs.add(partition)
  })
}
