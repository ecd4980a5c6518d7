/**
 * A log whose oldest records are deleted by DeleteRecords, and in some histories by retention. The remaining records
 * must match what was acknowledged. Records that were deleted while all replicas were in sync must not reappear.
 */
import { deleteRecords } from '../../../lib/client/admin/topics.ts'
import type { Offset } from '../../../lib/common/ids.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import { createTopic, eventually, type Job, patientProducer, readTopic, repeat } from './job.ts'
import { SentRequests } from './sent-requests.ts'

const topic = 'queue'
const retentionMs = 8000

/** Values are padded so that a few records fill a small journal file, which their deletion leaves mostly unused. */
const valueAt = (offset: Offset): string => String(offset).padEnd(300, '.')

export const trimmedLog: Job = async (deps) => {
  const { clock, choice, fail, trace, wasAlone, isUpgraded } = deps
  const sent = new SentRequests()
  const cluster = deps.newClient(sent.connect)
  const hasRetention = choice.below(2) === 0
  await createTopic(cluster, topic, { 'segment.ms': '3000', 'retention.ms': hasRetention ? String(retentionMs) : '-1' })
  const producer = patientProducer(cluster)
  /** All records below this offset have been acknowledged. */
  let written: Offset = 0
  /** The highest log start offset that was requested. */
  let asked: Offset = 0
  /** The last log start offset that all replicas have acknowledged. */
  let deleted: Offset = 0
  /** The original offsets of records that were appended again, keyed by their new offsets. */
  const originals = new Map<Offset, Offset>()

  const check = async (): Promise<undefined> => {
    const begunAt = clock.monotonic()
    const [{ start, end, records }, brokers] = await sent.during([fetch, listOffsets], () => readTopic(cluster, topic))
    const wrong = records.find(
      ({ offset, value }, at) => offset !== start + at || String(value) !== valueAt(originals.get(offset) ?? offset),
    )
    if (wrong !== undefined) fail(`${topic} has a wrong record at offset ${wrong.offset}, or lacks the one before`)
    if (!hasRetention && start > asked) fail(`${topic} starts at ${start}, but only ${asked} was asked for`)
    if (brokers.some((port) => wasAlone(port, begunAt))) return
    if (start < deleted) fail(`${topic} starts at ${start}, but records below ${deleted} were deleted`)
    if (end !== written) fail(`${topic} ends at ${end}, but ${written} records were acknowledged`)
  }
  const write = async (offset: Offset): Promise<Offset> => {
    const begunAt = clock.monotonic()
    const delivery = await producer.send(topic, { partition: 0, key: null, value: Buffer.from(valueAt(offset)) })
    if (delivery.offset === offset) return offset
    // A replica cannot recognize the retry of a batch that retention had deleted before the replica could copy it.
    if (!hasRetention || clock.monotonic() - begunAt < retentionMs || delivery.offset < offset)
      fail(`record ${offset} of ${topic} was acknowledged at ${delivery.offset}`)
    originals.set(delivery.offset, offset)
    deleted = Math.max(deleted, offset + 1)
    return delivery.offset
  }
  const isInSync = async (): Promise<boolean> =>
    (await cluster.metadata([topic])).topics[0]?.partitions[0]?.isr.length === deps.replicas
  const trim = async (): Promise<void> => {
    const before = asked + choice.below(written - asked + 1)
    const wasInSync = isUpgraded() && (await isInSync())
    asked = before
    await deleteRecords(cluster, topic, 0, before, 5000)
    trace(`${topic}: records below ${before} are deleted`)
    if (wasInSync && (await isInSync())) deleted = Math.max(deleted, before)
  }
  const stop = repeat(deps, topic, 2, async () => {
    if (choice.below(3) === 0) await check()
    const count = 1 + choice.below(3)
    const offsets = await Promise.all(Array.from({ length: count }, (_, at) => write(written + at))).catch(
      (error: unknown) => fail(`${topic} cannot be written: ${String(error)}`),
    )
    written = Math.max(written + count, ...(offsets ?? []).map((offset) => offset + 1))
    if (choice.below(3) === 0) await trim()
  })
  return async (limitMs) => {
    await stop()
    // Retention may delete records while they are read.
    await eventually(deps, limitMs, check)
  }
}
