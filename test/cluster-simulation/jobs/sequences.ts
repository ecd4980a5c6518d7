/**
 * An idempotent producer that also sends batches out of sequence, as pipelining clients do after a failed request.
 * Whichever replica leads, it rejects a batch after a gap, and responds to a duplicate with the offset of the original.
 */
import { checkCode } from '../../../lib/client/errors.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { createTopic, eventually, type Job, readTopic, repeat } from './job.ts'

const topic = 'sequences'
/** Far above the producer ids that brokers issue. */
const producerId = 1_000_000_000
/** The last Produce version that identifies topics by name. */
const maxVersion = 12

export const sequences: Job = async (deps) => {
  const { clock, choice, fail } = deps
  const cluster = deps.newClient()
  await createTopic(cluster, topic, {})
  /** The number of acknowledged batches. Each has one record, so its sequence number is also its offset. */
  let acknowledged = 0

  const send = async (sequence: number): Promise<void> => {
    const record = { key: null, value: Buffer.from(String(sequence)), timestamp: clock.now() }
    const records = buildBatch([record], { producerId, producerEpoch: 0, baseSequence: sequence })
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
    cluster.markStale(topic)
    const leader = await cluster.broker(await cluster.leaderOf(topic, 0))
    const input = { transactionalId: null, acks: -1, timeoutMs: 1500, topicData }
    const response = (await leader.request(produce, input, { maxVersion })).responses[0]?.partitionResponses[0]
    if (response === undefined) return fail(`${topic}: the response has no partition`)
    if (sequence > acknowledged && errorName(response.errorCode) === 'OUT_OF_ORDER_SEQUENCE_NUMBER') return
    checkCode(response.errorCode, leader.address, response.errorMessage)
    if (response.baseOffset !== sequence) fail(`${topic}: sequence ${sequence} got offset ${response.baseOffset}`)
    if (sequence === acknowledged) acknowledged++
  }
  const stop = repeat(deps, topic, 2, async () => {
    // A leader accepts any sequence number from an unknown producer, so the first batch must be in sequence. The gap is
    // so wide that later batches never fill it.
    if (acknowledged > 0) await send(choice.pick([acknowledged - 1, acknowledged + 10_000]))
    await send(acknowledged)
  })
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () => {
      await send(acknowledged)
      const values = (await readTopic(cluster, topic)).records.map(({ value }) => String(value))
      const isRight = values.length === acknowledged && values.every((value, offset) => value === String(offset))
      return isRight ? undefined : `${topic} has ${values.join()}, but ${acknowledged} records were acknowledged`
    })
  }
}
