/** Jobs that write a value and read it back: a committed offset, a topic config, and the keys of a compacted topic. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { alterConfigs, describeConfigs } from '../../../lib/client/admin/configs.ts'
import { commitOffsets, fetchOffsets } from '../../../lib/client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../lib/protocol/schemas/09-offset-fetch.ts'
import { incrementalAlterConfigs } from '../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { delay } from '../../../lib/io/delay.ts'
import {
  createTopic,
  type Finish,
  type Job,
  type JobDeps,
  metadataKnownMs,
  patientProducer,
  readTopic,
  repeat,
} from './job.ts'
import { Register } from './register.ts'
import { SentRequests } from './sent-requests.ts'

/** How a value is written and read. */
interface Value {
  readonly name: string
  /** When the value is read. Reads come before writes, because a write would hide a lost value. */
  readonly reads: 'each time' | 'at times' | 'finally'
  /** The value is written once in this many moments, on average. */
  readonly every: number
  /** Writes the value, and returns how many times the request was sent. */
  readonly write: (value: number) => Promise<number>
  /** Returns the value, and the ports of the brokers that were queried. */
  readonly read: () => Promise<readonly [value: number | undefined, ports: readonly number[]]>
}

function keepWriting(deps: JobDeps, { name, reads, every, write, read }: Value): Finish {
  const { clock, choice, fail, wasAlone } = deps
  const register = new Register(name)
  const check = async (): Promise<void> => {
    const begunAt = clock.monotonic()
    const [value, asked] = await read()
    // As in Kafka, a partitioned leader keeps serving reads until it learns that it has been replaced.
    const problem = register.problemWith(
      value,
      asked.some((port) => wasAlone(port, begunAt)),
    )
    if (problem !== undefined) fail(problem)
  }
  const stop = repeat(deps, name, every, async () => {
    if (reads === 'each time' || (reads === 'at times' && choice.below(3) === 0)) await check()
    await register.write(write)
  })
  return async () => {
    await stop()
    await delay(clock, metadataKnownMs)
    await check()
  }
}

export const committedOffset: Job = async (deps) => {
  const sent = new SentRequests()
  const coordinator = new GroupCoordinator(deps.newClient(sent.connect), 'register')
  const place = { topic: deps.topic, partition: 0 }
  return keepWriting(deps, {
    name: 'the committed offset',
    reads: 'each time',
    every: 1,
    write: (offset) =>
      sent.count(offsetCommit, async () => throwError(await commitOffsets(coordinator, [{ ...place, offset }], 5000))),
    read: () => sent.during([offsetFetch], async () => (await fetchOffsets(coordinator, [place], 5000))[0]?.offset),
  })
}

export const topicConfig: Job = async (deps) => {
  const sent = new SentRequests()
  const cluster = deps.newClient(sent.connect)
  const resource = { type: 'topic', name: deps.topic } as const
  const name = 'delete.retention.ms'
  return keepWriting(deps, {
    name,
    // Read only at the end, because during faults some nodes may not have the latest change.
    reads: 'finally',
    every: 4,
    write: (value) =>
      sent.count(incrementalAlterConfigs, () =>
        alterConfigs(cluster, resource, [{ name, value: String(value) }], 5000),
      ),
    read: async () => {
      const [found] = await describeConfigs(cluster, resource, 5000, [name])
      return [found?.source === 'topic' ? Number(found.value) : undefined, []]
    },
  })
}

export const compactedKeys: Job = async (deps) => {
  const topic = 'keys'
  const sent = new SentRequests()
  const cluster = deps.newClient(sent.connect)
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '5000', 'min.cleanable.dirty.ratio': '0.01' }
  await createTopic(cluster, topic, configs)
  const producer = patientProducer(cluster)
  const lastValueOf = async (key: string): Promise<number | undefined> => {
    const last = (await readTopic(cluster, topic)).records.findLast((record) => String(record.key) === key)
    return last === undefined ? undefined : Number(String(last.value))
  }
  const finishes = ['a', 'b', 'c'].map((key) =>
    keepWriting(deps, {
      name: `key ${key}`,
      reads: 'at times',
      every: 4,
      write: async (value) => {
        await producer.send(topic, { partition: 0, key: Buffer.from(key), value: Buffer.from(String(value)) })
        // The producer is idempotent, so retries count as a single write.
        return 1
      },
      read: () => sent.during([fetch, listOffsets], () => lastValueOf(key)),
    }),
  )
  return async (limitMs) => void (await Promise.all(finishes.map((finish) => finish(limitMs))))
}
