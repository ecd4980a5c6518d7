/**
 * Idempotent producers with acks=all that keep writing through node failures and record what was acknowledged. The
 * replicas are verified against those records afterwards.
 */
import type { Test } from 'tap'
import { Cluster } from '../../lib/client/cluster.ts'
import { ClientError } from '../../lib/client/errors.ts'
import { BatchingProducer } from '../../lib/client/producer/producer.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import { crc32c } from '../../lib/common/crc32c.ts'
import { storedCrc } from '../../lib/common/record-batch.ts'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { readRecords } from '../../lib/protocol/records/batch-reader.ts'
import { describeTopicPartitions } from '../../lib/protocol/schemas/75-describe-topic-partitions.ts'
import type { ClusterNode } from '../support/cluster-processes.ts'
import type { Seeded } from '../support/seed.ts'
import { readPartition } from '../support/topics.ts'
import { until } from '../support/waiting.ts'

/** The maximum number of records in flight per partition. */
const mostUnanswered = 60
/**
 * The delay between a response and the next records, unless a test is waiting in `more`. Writing at full speed would
 * slow the nodes down so much that waiting for them would take minutes.
 */
const calmMs = 50

interface Lane {
  readonly partition: number
  /** The CRC of every value that was ever sent, indexed by record number. */
  readonly sent: number[]
  /** The offset of each acknowledged record, keyed by its number. */
  readonly acknowledged: Map<number, number>
  unanswered: number
}

/** One partition according to a node's metadata. */
export interface PartitionSight {
  readonly leader: number
  readonly isr: readonly number[]
  /** Eligible leader replicas. */
  readonly elr: readonly number[]
}

/** Returns the partitions of a topic according to a node's metadata. */
export async function sightOf(node: ClusterNode, topic: string): Promise<readonly PartitionSight[]> {
  const { topics } = await (await node.wire()).request(describeTopicPartitions, 0, { topics: [{ name: topic }] })
  const partitions = topics[0]?.partitions ?? []
  return partitions.map(({ leaderId, isrNodes, eligibleLeaderReplicas }) => ({
    leader: leaderId,
    isr: [...isrNodes].sort(),
    elr: [...(eligibleLeaderReplicas ?? [])].sort(),
  }))
}

/** The load on one topic. */
export class ReplicatedLoad {
  readonly #topic: string
  readonly #random: Seeded
  readonly #valueBytes: number
  readonly #cluster: Cluster
  readonly #producer: BatchingProducer
  readonly #lanes: readonly Lane[]
  #sending = false
  /** How many acknowledged records a test waits for. */
  #goal = 0
  /** A description of each permanent failure. */
  readonly failed: string[] = []
  /** The number of acknowledged records. */
  acknowledged = 0

  /** Each value is at most `valueBytes` long. */
  constructor(nodes: readonly ClusterNode[], topic: string, partitions: number, random: Seeded, valueBytes = 600) {
    this.#valueBytes = valueBytes
    this.#topic = topic
    this.#random = random
    const bootstrap = nodes.map(({ port }) => ({ host: '127.0.0.1', port }))
    const patience = {
      connectTimeoutMs: 1000,
      requestTimeoutMs: 3000,
      retryBackoffMs: 20,
      retryBackoffMaxMs: 250,
      metadataMaxAgeMs: 5000,
    }
    this.#cluster = new Cluster(
      { bootstrap, clientId: 'load', ...patience },
      { connect: connectTcp, clock: systemClock, random: systemRandom },
    )
    this.#producer = new BatchingProducer(this.#cluster, {
      lingerMs: 2,
      batchBytes: 16 * 1024,
      requestTimeoutMs: 3000,
      responseGraceMs: 500,
      deliveryTimeoutMs: 600_000,
    })
    this.#lanes = Array.from({ length: partitions }, (_, partition) => ({
      partition,
      sent: [],
      acknowledged: new Map(),
      unanswered: 0,
    }))
  }

  /** Writes until `pause`. */
  start(): void {
    this.#sending = true
    for (const lane of this.#lanes) this.#fill(lane)
  }

  /** Stops sending new records. Responses to earlier records still arrive. */
  pause(): void {
    this.#sending = false
  }

  /** Resolves when another `count` records have been acknowledged. */
  async more(count: number): Promise<void> {
    const goal = this.acknowledged + count
    this.#goal = Math.max(this.#goal, goal)
    await until(`${goal} records acknowledged (${this.failed.slice(0, 5).join('; ')})`, () => this.acknowledged >= goal)
  }

  /** Stops writing, and waits until every record has a response. */
  async settle(): Promise<void> {
    this.pause()
    await until('every record is answered', () => this.#lanes.every(({ unanswered }) => unanswered === 0))
  }

  close(): void {
    this.pause()
    this.#cluster.close()
  }

  #fill(lane: Lane): void {
    while (this.#sending && lane.unanswered < mostUnanswered) this.#send(lane)
  }

  #send(lane: Lane): void {
    const number = lane.sent.length
    const value = Buffer.concat([Buffer.from(`${number}/`), this.#random.bytes(this.#random.below(this.#valueBytes))])
    lane.sent.push(crc32c(value))
    lane.unanswered++
    const done = (): void => {
      lane.unanswered--
      if (this.acknowledged < this.#goal) this.#fill(lane)
      else setTimeout(() => this.#fill(lane), calmMs)
    }
    this.#producer.send(this.#topic, { partition: lane.partition, key: null, value }).then(
      ({ offset }) => {
        lane.acknowledged.set(number, offset)
        this.acknowledged++
        done()
      },
      (error: unknown) => {
        if (error instanceof ClientError && error.kind === 'stopped') return
        this.failed.push(`record ${number} of ${lane.partition}: ${String(error)}`)
        done()
      },
    )
  }

  /**
   * Reads every replica on these nodes, and reports records that are lost, changed, duplicated, out of order, unknown
   * or different between replicas. It first waits until each replica knows that everything is committed.
   */
  async complaints(nodes: readonly ClusterNode[]): Promise<string[]> {
    const found: string[] = []
    for (const lane of this.#lanes) {
      const logs = await this.#readAll(lane.partition, nodes)
      const [first = []] = logs
      for (const [at, log] of logs.entries()) {
        const differs = log.findIndex((batch, i) => first[i] === undefined || storedCrc(first[i]) !== storedCrc(batch))
        if (differs >= 0)
          found.push(
            `partition ${lane.partition}: batch ${differs} of node ${nodes[at]?.id} is another one than that of node ${nodes[0]?.id}`,
          )
      }
      found.push(...this.#compare(lane, first))
    }
    return found
  }

  /** Returns the acknowledged records that `node` does not have at their offset, across all partitions. */
  async lost(node: ClusterNode): Promise<number> {
    let lost = 0
    for (const lane of this.#lanes) {
      const at = numbersByOffset((await this.#readAll(lane.partition, [node]))[0] ?? [])
      for (const [number, offset] of lane.acknowledged) if (at.get(offset)?.number !== number) lost++
    }
    return lost
  }

  async #readAll(partition: number, nodes: readonly ClusterNode[]): Promise<Buffer[][]> {
    return until(`all replicas of partition ${partition} end alike`, async () => {
      const logs = await Promise.all(
        nodes.map(async (node) => readPartition(await node.wire(), this.#topic, partition).catch(() => undefined)),
      )
      const whole = logs.filter((log) => log !== undefined)
      return whole.length === logs.length && whole.every((log) => log.length === whole[0]?.length) ? whole : undefined
    })
  }

  #compare({ partition, sent, acknowledged }: Lane, batches: readonly Buffer[]): string[] {
    const found: string[] = []
    const at = numbersByOffset(batches)
    let last = -1
    for (const [offset, { number, crc }] of at) {
      if (sent[number] !== crc) found.push(`partition ${partition}: what is at ${offset} was never sent`)
      if (number <= last) found.push(`partition ${partition}: record ${number} at ${offset} comes after ${last}`)
      last = Math.max(last, number)
    }
    for (const [number, offset] of acknowledged) {
      if (at.get(offset)?.number !== number)
        found.push(
          `partition ${partition}: record ${number} was acknowledged at ${offset}; there is ${at.get(offset)?.number ?? 'nothing'}`,
        )
    }
    return found
  }
}

function numbersByOffset(batches: readonly Buffer[]): Map<number, { readonly number: number; readonly crc: number }> {
  const found = new Map<number, { readonly number: number; readonly crc: number }>()
  for (const batch of batches) {
    for (const { offset, value } of readRecords(batch)) {
      const bytes = value ?? Buffer.alloc(0)
      found.set(offset, { number: Number(bytes.subarray(0, bytes.indexOf('/')).toString()), crc: crc32c(bytes) })
    }
  }
  return found
}

/** Asserts that no record has failed, and that the replicas on these nodes hold exactly the acknowledged records. */
export async function assertStored(t: Test, load: ReplicatedLoad, nodes: readonly ClusterNode[]): Promise<void> {
  t.strictSame(load.failed.slice(0, 10), [], 'no record failed')
  const claim = `${load.acknowledged} acknowledged records are there once, in order, on all replicas`
  t.strictSame((await load.complaints(nodes)).slice(0, 20), [], claim)
}
