/** Shared code for jobs, the client workloads that run alongside the records and transactions of a chaos run. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, listOffsets } from '../../../lib/client/admin/offsets.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import type { Cluster, ClusterOptions } from '../../../lib/client/cluster.ts'
import { ResponseError } from '../../../lib/client/errors.ts'
import { Fetcher } from '../../../lib/client/consumer/fetcher.ts'
import type { ConsumedRecord } from '../../../lib/client/consumer/fetched-batches.ts'
import type { Connect } from '../../../lib/client/deps.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import type { Millis, NodeId, Offset } from '../../../lib/common/ids.ts'
import type { Clock } from '../../../lib/common/deps.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { readingOptions } from '../../../lib/tools/chaos/reader.ts'
import type { Seeded } from '../../support/seed.ts'
import type { Process } from '../world/process.ts'
import type { SimulatedNode } from '../cluster.ts'

/** Dependencies of a job. */
export interface JobDeps {
  /** The topic of the chaos run. */
  readonly topic: string
  readonly partitions: number
  /** The replication factor of all topics. */
  readonly replicas: number
  /** Returns the offset from which no replica of a partition, such as "keys-0", has been compacted. */
  readonly compactedTo: (name: string) => Offset
  readonly newClient: (connect?: Connect, options?: Partial<ClusterOptions>) => Cluster
  readonly nodes: readonly SimulatedNode[]
  /** Returns how often the nodes have reached a mark. */
  readonly timesReached: (mark: string) => number
  /** The addresses of all brokers, for clients of the public API. */
  readonly bootstrapServers: readonly string[]
  readonly brokerIds: readonly NodeId[]
  /** Returns the metadata that a node has right now, or undefined if the node is not running. */
  readonly imageOf: (id: NodeId) => MetadataImage | undefined
  /** Makes a broker's disk reject the write of its next transaction marker, unless the faults have ended by then. */
  readonly failNextMarker: (id: NodeId) => void
  /** Starts an application process on the clients' machine. The job can pause or kill it. */
  readonly startProcess: (name: string, main: () => void) => Process
  /** Whether the broker at this port was paused or cut off from the quorum at any time after `since`. */
  readonly wasAlone: (port: number, since: Millis) => boolean
  /** Whether all nodes run the current release. An earlier release may give weaker guarantees. */
  readonly isUpgraded: () => boolean
  readonly clock: Clock
  /** Returns the delay until clients should next be active (see moments.ts). */
  readonly untilNextMoment: () => Millis
  readonly choice: Seeded
  /** Reports a violation, which fails the history. */
  readonly fail: (why: string) => void
  readonly trace: (what: string) => void
}

/** Ends a job after the last fault, and checks its results. `limitMs` is the timeout of each wait. */
export type Finish = (limitMs: Millis) => Promise<void>

/** Starts a workload, and returns the function that finishes it. */
export type Job = (deps: JobDeps) => Promise<Finish>

/** Time within which a metadata change reaches all nodes, once the faults have ended. */
export const metadataKnownMs: Millis = 1000

/**
 * Repeats a step at a random subset of the moments, one in `every` on average. Errors are only traced. Returns a
 * function that stops the repetition.
 */
export function repeat(deps: JobDeps, name: string, every: number, step: () => Promise<void>): () => Promise<void> {
  const { clock, choice, trace, untilNextMoment } = deps
  let isOver = false
  let endPause = (): void => undefined
  const run = async (): Promise<void> => {
    while (!isOver) {
      await step().catch((error: unknown) => trace(`${name}: ${String(error)}`))
      do if (!isOver) await new Promise<void>((resolve) => clock.after(untilNextMoment(), (endPause = resolve)))
      while (!isOver && choice.below(every) > 0)
    }
  }
  const running = run()
  return () => {
    isOver = true
    endPause()
    return running
  }
}

/** Polls until `findProblem` finds nothing, or fails with the last problem on timeout. An error counts as a problem. */
export async function eventually(
  { clock, fail }: JobDeps,
  limitMs: Millis,
  findProblem: () => Promise<string | undefined>,
): Promise<void> {
  const deadline = clock.monotonic() + limitMs
  for (let pauseMs = 100; ; pauseMs = Math.min(2 * pauseMs, 2000)) {
    const problem = await findProblem().catch(String)
    if (problem === undefined) return
    if (clock.monotonic() > deadline) return fail(problem)
    await delay(clock, pauseMs)
  }
}

/**
 * Creates a topic with one partition and the default replication factor. Without a timeout, it outlasts disk faults.
 */
export async function createTopic(
  cluster: Cluster,
  name: string,
  configs: Readonly<Record<string, string>>,
  timeoutMs?: Millis,
): Promise<void> {
  const create = async (limitMs: Millis): Promise<void> =>
    throwError(await createTopics(cluster, [{ name, partitions: 1, replicationFactor: -1, configs }], limitMs))
  if (timeoutMs !== undefined) return create(timeoutMs)
  let attempts = 0
  await despiteDiskFaults(cluster, async (limitMs) => {
    attempts++
    // An attempt that was rejected in the end may have taken effect before.
    await create(limitMs).catch((error: unknown) => {
      if (attempts === 1 || !hasCode(error, 'TOPIC_ALREADY_EXISTS')) throw error
    })
  })
}

/** Repeats a change that a job needs in order to start, because the client does not retry after a disk fault. */
export function despiteDiskFaults<T>(cluster: Cluster, change: (timeoutMs: Millis) => Promise<T>): Promise<T> {
  return cluster.retry(
    60_000,
    () => change(60_000),
    (error) => hasCode(error, 'KAFKA_STORAGE_ERROR'),
  )
}

export const hasCode = (error: unknown, code: string): boolean => error instanceof ResponseError && error.error === code

/** Creates an idempotent producer whose delivery timeout is longer than any fault. */
export const patientProducer = (cluster: Cluster): BatchingProducer =>
  new BatchingProducer(cluster, { lingerMs: 5, requestTimeoutMs: 2000, deliveryTimeoutMs: 600_000 })

/** Reads all records of a partition. Throws if the client is closed before the end. */
export async function readTopic(
  cluster: Cluster,
  topic: string,
  isolation: Isolation = 'readUncommitted',
  partition = 0,
): Promise<{ readonly start: Offset; readonly end: Offset; readonly records: readonly ConsumedRecord[] }> {
  const place = { topic, partition }
  const offsetAt = async (timestamp: number): Promise<Offset> =>
    (await listOffsets(cluster, [{ ...place, timestamp }], 10_000, isolation))[0]?.offset ?? 0
  const start = await offsetAt(earliestTimestamp)
  const end = await offsetAt(latestTimestamp)
  // Keep the wait short, because the last fetch blocks the next request on the connection.
  const consumer = new Fetcher(cluster, { ...readingOptions({ fetchWaitMs: 50 }), isolation })
  consumer.assign([{ ...place, offset: start }])
  const records: ConsumedRecord[] = []
  try {
    for (let at = start; at < end;) {
      const chunk = await consumer.next()
      if (chunk === undefined) throw new Error(`${topic}/${partition} could only be read up to offset ${at}`)
      records.push(...chunk.records)
      at = chunk.nextOffset
    }
  } finally {
    consumer.close()
  }
  return { start, end, records }
}
