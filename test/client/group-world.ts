/** Runs group members that consume from a fake cluster, with the real coordinator, in virtual time. */
import type { Cluster } from '../../lib/client/cluster.ts'
import { GroupConsumer } from '../../lib/client/consumer/group-consumer.ts'
import type { GroupConsumerOptions } from '../../lib/client/consumer/group-options.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { FakeCluster } from './fake-cluster.ts'
import { FakeGroups } from './fake-groups.ts'

type Protocol = 'consumer' | 'classic'

/** A cluster with a multi-partition topic, and members that read it. */
export class World {
  readonly fake: FakeCluster
  readonly groups: FakeGroups
  readonly #clients: Cluster[] = []
  /** Values that readers have received, in order. */
  readonly read: string[] = []
  readonly errors: Error[] = []
  readonly protocol: Protocol
  #written = 0

  constructor(protocol: Protocol, partitions: number, seed = 1) {
    this.fake = new FakeCluster(3, seed)
    this.fake.emptyFetchMs = 100
    this.fake.topicIds.set('t', 'TTTTTTTTTTTTTTTTTTTTTA')
    this.fake.addTopic('t', partitions)
    this.groups = new FakeGroups(this.fake)
    this.protocol = protocol
  }

  /** Starts a member that reads until it is closed, and calls `perChunk` after each chunk. */
  member(
    options: Partial<GroupConsumerOptions> = {},
    perChunk: () => Promise<void> = async () => undefined,
  ): GroupConsumer {
    const consumer = new GroupConsumer(this.client(), {
      groupId: 'g',
      topics: ['t'],
      protocol: this.protocol,
      offsetReset: 'earliest',
      autoCommitMs: 1000,
      onRetry: (error) => this.errors.push(error),
      ...options,
    })
    void (async () => {
      for (let chunk = await consumer.next(); chunk !== undefined; chunk = await consumer.next()) {
        this.read.push(...chunk.records.map(({ value }) => String(value)))
        await perChunk()
      }
    })().catch((error: unknown) => this.errors.push(error as Error))
    return consumer
  }

  /** Creates a separate client, so that members' fetches do not wait for each other. */
  client(): Cluster {
    const client = this.fake.client()
    this.#clients.push(client)
    return client
  }

  end(): void {
    for (const client of this.#clients) client.close()
    this.groups.end()
  }

  write(count: number): void {
    const logs = this.fake.topics.get('t') ?? []
    for (let index = 0; index < count; index++) {
      const log = logs[this.#written % logs.length]
      const last = log?.batches.at(-1)
      const baseOffset =
        last === undefined ? (log?.startOffset ?? 0) : Number(last.readBigInt64BE(0)) + last.readInt32BE(23) + 1
      log?.batches.push(buildBatch([{ value: Buffer.from(String(this.#written++)), timestamp: 1 }], { baseOffset }))
    }
  }

  get written(): number {
    return this.#written
  }

  get missing(): number {
    return this.#written - new Set(this.read).size
  }

  /** Returns the latest committed offset of each partition. Throws if a committed offset ever decreased. */
  committed(): ReadonlyMap<string, number> {
    const last = new Map<string, number>()
    for (const commit of this.groups.commits) {
      const [partition = '', offset] = commit.split('@')
      if (Number(offset) < (last.get(partition) ?? 0)) throw new Error(`${commit} after ${last.get(partition) ?? 0}`)
      last.set(partition, Number(offset))
    }
    return last
  }

  get totalCommitted(): number {
    return [...this.committed().values()].reduce((sum, offset) => sum + offset, 0)
  }

  /** Waits until a condition holds, for at most `seconds` of virtual time. */
  async until(what: string, condition: () => boolean, seconds = 120): Promise<void> {
    const { clock } = this.fake
    for (const end = clock.monotonic() + seconds * 1000; !condition();) {
      if (clock.monotonic() > end)
        throw new Error(
          `not within ${seconds} s: ${what}; read ${this.read.length}, missing ${this.missing}; ${this.errors.slice(-5).map(String).join('; ')}`,
        )
      await new Promise<void>((resolve) => void clock.after(50, resolve))
    }
  }
}

/** Returns the partition numbers that a member is assigned. */
export const assignedPartitions = ({ assignment }: GroupConsumer): number[] =>
  assignment.map(({ partition }) => partition).sort((a, b) => a - b)
