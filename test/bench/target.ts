/** Functions for measuring a cluster, which is identified by its node addresses and, if known, its process ids. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { createTopics } from '../../lib/protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../lib/protocol/schemas/20-delete-topics.ts'
import { errorCode, errorName, isRetriable } from '../../lib/common/errors.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import { endOffset } from '../support/topics.ts'
import { until } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'

export interface Target {
  readonly name: string
  /** host:port of every node. */
  readonly addresses: readonly string[]
  /** Processes whose CPU time and memory are measured. Empty if they are unknown. */
  readonly pids: readonly number[]
  /** The data directory of every node, if they are known. */
  readonly dataDirs?: readonly string[]
  /** Additional settings for librdkafka, such as credentials. */
  readonly clientSettings?: Readonly<Record<string, string>>
  /** The addresses and settings for the nodes' TLS listeners, if they have any. */
  readonly tls?: Pick<Target, 'addresses' | 'clientSettings'> | undefined
}

/** A node and the partitions of a topic that it leads. */
export interface Leader {
  readonly address: string
  readonly partitions: readonly number[]
}

/** Connects to 'host:port'. */
export function connectTo(address: string): Promise<Wire> {
  const at = address.lastIndexOf(':')
  return Wire.open(Number(address.slice(at + 1)), address.slice(0, at))
}

/**
 * Creates a topic with one replica per node, up to three. Resolves when all replicas are in sync and every leader
 * responds. The name must be new, because TOPIC_ALREADY_EXISTS is taken to mean that a broker's earlier attempt
 * succeeded.
 */
export async function createTopicOn(
  target: Target,
  name: string,
  partitions: number,
  set: Readonly<Record<string, string>> = {},
): Promise<readonly Leader[]> {
  const [first] = target.addresses
  if (first === undefined) throw new Error(`${target.name} has no address`)
  const replicationFactor = Math.min(3, target.addresses.length)
  const configs = Object.entries(set).map(([key, value]) => ({ name: key, value }))
  const wire = await connectTo(first)
  const { topics } = await wire.request(createTopics, 7, {
    topics: [{ name, numPartitions: partitions, replicationFactor, assignments: [], configs }],
    timeoutMs: 10_000,
    validateOnly: false,
  })
  const { errorCode: code = -1, errorMessage } = topics[0] ?? {}
  if (code !== 0 && code !== errorCode('TOPIC_ALREADY_EXISTS'))
    throw new Error(`${target.name}: creating ${name}: ${errorMessage ?? ''}`)
  const leaders = await until(`${target.name}: ${name} has its leaders`, async () => {
    const answer = await wire.request(metadata, 12, {
      topics: [{ topicId: zeroUuid, name }],
      allowAutoTopicCreation: false,
    })
    const found = answer.topics[0]?.partitions ?? []
    const isReady =
      found.length === partitions &&
      found.every((one) => one.errorCode === 0 && one.isrNodes.length === replicationFactor)
    return isReady ? leadersOf(answer.brokers, found) : undefined
  })
  wire.close()
  // Metadata can name a leader before that broker is ready to serve the partition.
  for (const leader of leaders) {
    const asked = await connectTo(leader.address)
    for (const partition of leader.partitions) {
      await until(`${target.name}: the leader of ${name}-${partition} answers`, () =>
        endOffset(asked, name, partition).then(
          () => true,
          () => false,
        ),
      )
    }
    asked.close()
  }
  return leaders
}

/** Deletes a topic, and waits until the nodes are idle again. */
export async function deleteTopicOn(target: Target, name: string): Promise<void> {
  // After a failover, a broker may repeat a deletion that has succeeded, and then reports the topic as unknown.
  const isDeleted = async (): Promise<boolean> => {
    const wire = await connectTo(target.addresses[0] ?? '')
    const request = { topics: [{ name, topicId: zeroUuid }], timeoutMs: 30_000 }
    const { responses } = await wire.request(deleteTopics, 6, request).finally(() => wire.close())
    const error = errorName(responses[0]?.errorCode ?? -1)
    if (['NONE', 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID'].includes(error)) return true
    if (isRetriable(error)) return false
    throw new Error(`${target.name}: deleting ${name} failed with ${error}`)
  }
  await until(`${target.name}: ${name} is deleted`, isDeleted)
  await settledCpuSeconds(target.pids, 300)
}

function leadersOf(
  brokers: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[],
  partitions: readonly { readonly partitionIndex: number; readonly leaderId: number }[],
): readonly Leader[] {
  return brokers
    .map(({ nodeId, host, port }) => ({
      address: `${host}:${port}`,
      partitions: partitions.filter(({ leaderId }) => leaderId === nodeId).map(({ partitionIndex }) => partitionIndex),
    }))
    .filter((leader) => leader.partitions.length > 0)
}

/** CPU seconds that processes have used so far; NaN if unknown. The precision on Linux is 0.01 s. */
export function cpuSeconds(pids: readonly number[]): number {
  if (pids.length === 0) return NaN
  let sum = 0
  for (const pid of pids) {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
      sum += (Number(fields[11]) + Number(fields[12])) / 100
    } catch {
      return NaN
    }
  }
  return sum
}

/**
 * Returns `cpuSeconds` once the processes are nearly idle, or after 30 seconds. Followers may still be replicating
 * records that the leader has already acknowledged.
 */
export async function settledCpuSeconds(pids: readonly number[], intervalMs = 500): Promise<number> {
  let before = cpuSeconds(pids)
  for (let tries = 0; tries < 30_000 / intervalMs; tries++) {
    await sleep(intervalMs)
    const now = cpuSeconds(pids)
    if (!(now - before > (0.3 * intervalMs) / 1000)) return now
    before = now
  }
  return before
}

/** CPU seconds that the JIT compiler threads of JVMs have used so far. It is 0 for other processes. */
export function compilerSeconds(pids: readonly number[]): number {
  let nanoseconds = 0
  for (const folder of pids.map((pid) => `/proc/${pid}/task`).filter((path) => existsSync(path)))
    for (const thread of readdirSync(folder)) {
      try {
        if (/^C[12] Compiler/.test(readFileSync(`${folder}/${thread}/comm`, 'utf8')))
          nanoseconds += Number.parseInt(readFileSync(`${folder}/${thread}/schedstat`, 'utf8'))
      } catch {
        // The thread has exited.
      }
    }
  return nanoseconds / 1e9
}

/** Returns the number of read and write system calls of the processes so far. */
export function systemCalls(pids: readonly number[]): number[] {
  const files = pids.map((pid) => readFileSync(`/proc/${pid}/io`, 'utf8'))
  return [/syscr: (\d+)/, /syscw: (\d+)/].map((line) => files.reduce((sum, io) => sum + Number(line.exec(io)?.[1]), 0))
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

/** Returns the value below which the given fraction of the values lies. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? NaN
}
