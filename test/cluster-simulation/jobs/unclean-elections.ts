/**
 * A topic that allows unclean elections, and therefore loses committed records. Its replicas must still converge, and a
 * consumer must detect every truncation (KIP-320), so that its copy of the partition finally equals the log.
 */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { Fetcher } from '../../../lib/client/consumer/fetcher.ts'
import type { Offset } from '../../../lib/common/ids.ts'
import { uncleanTopic as topic } from '../plan.ts'
import { eventually, hasCode, type Job, patientProducer, readTopic, repeat } from './job.ts'

const compaction = { 'cleanup.policy': 'compact', 'segment.ms': '2000', 'min.cleanable.dirty.ratio': '0.01' }

export const uncleanElections: Job = async (deps) => {
  const { choice, fail, trace } = deps
  const cluster = deps.newClient()
  const isCompacted = choice.below(3) === 0
  const configs = {
    'unclean.leader.election.enable': 'true',
    'min.insync.replicas': '1',
    ...(isCompacted ? compaction : {}),
  }
  // With two replicas, both can fail while a majority of the voters is alive.
  await eventually(deps, 120_000, async () => {
    const results = await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: 2, configs }], 5000)
    return void throwError(results.filter(({ error }) => !hasCode(error, 'TOPIC_ALREADY_EXISTS')))
  })
  const producer = patientProducer(cluster)
  let written = 0
  const write = async (): Promise<void> => {
    const [key, value] = [Buffer.from(String(choice.below(6))), Buffer.from(String(written++))]
    await producer.send(topic, { partition: 0, key, value })
  }
  const stop = repeat({ ...deps, untilNextMoment: () => choice.below(2000) }, topic, 1, write)

  const copy = new Map<Offset, string>()
  const consumer = new Fetcher(deps.newClient(), {
    maxWaitMs: 4000,
    onTruncation({ from, to }) {
      trace(`${topic}: the consumer returns from ${from} to ${to}`)
      for (let offset = to; offset < from; offset++) copy.delete(offset)
    },
  })
  consumer.assign([{ topic, partition: 0, offset: 0 }])
  const follow = async (): Promise<void> => {
    for (let chunk = await consumer.next(); chunk !== undefined; chunk = await consumer.next())
      for (const { offset, value } of chunk.records) copy.set(offset, String(value))
  }
  follow().catch((error: unknown) => fail(`the consumer of ${topic} has failed: ${String(error)}`))

  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () => {
      await write()
      const { records } = await readTopic(cluster, topic)
      const values = records.map(({ value }) => Number(String(value)))
      if (values.some((value, at) => value <= (values[at - 1] ?? -1))) return `${topic} has the values ${values.join()}`
      const wrong = records.find(({ offset, value }) => copy.get(offset) !== String(value))
      if (wrong !== undefined) return `the consumer of ${topic} has ${copy.get(wrong.offset)} at offset ${wrong.offset}`
      return isCompacted || copy.size === records.length ? undefined : `the consumer of ${topic} has kept lost records`
    })
    consumer.close()
  }
}
