/**
 * A consumer group that reads the run's topic. Its members are replaced in turn, so that they resume from committed
 * offsets. The offsets are fetched before each commit, which would otherwise overwrite the evidence of a lost one.
 */
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { deleteGroups } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { answerTimeoutMs } from '../clients.ts'
import { readingOptions } from '../reader.ts'
import type { Job, JobContext } from '../job.ts'

type Protocol = 'classic' | 'consumer'

const commitIntervalMs: Millis = 600
/** The downtime of groups is not measured, so they fetch less often than the readers. */
const fetchWaitMs: Millis = 1000
/** The lifetimes of the two members differ, so that they are rarely replaced together. */
const lifetimesMs: readonly Millis[] = [11_000, 17_000]
/** A member whose departure was lost in a fault keeps its partitions for this long, by default. */
const consumerSessionMs: Millis = 45_000

const groupOf = (topic: string, protocol: Protocol): string => `${topic}-${protocol}`

/** Returns the groups that read a run's topic. */
export function groupsOf(topic: string): readonly string[] {
  return [groupOf(topic, 'classic'), groupOf(topic, 'consumer')]
}

export class GroupJob implements Job {
  readonly #context: JobContext
  readonly #group: string
  readonly #client: Cluster
  readonly #coordinator: GroupCoordinator
  readonly #stop = new AbortController()
  /** A lifetime starts at the first commit. Otherwise, slow rebalances could replace every member before it commits. */
  readonly #members = new Map<GroupConsumer, { readonly lifetimeMs: Millis; dueAt?: Millis }>()
  /** The offset after the last record that any member has received, by partition. */
  readonly #positions = new Map<number, Offset>()
  readonly #running: Promise<unknown>
  #hasCommitted = false

  constructor(protocol: Protocol, context: JobContext) {
    this.#context = context
    this.#group = groupOf(context.topic, protocol)
    this.#client = context.newClient()
    this.#coordinator = new GroupCoordinator(this.#client, this.#group)
    const members = lifetimesMs.map((lifetimeMs) => {
      const client = context.newClient()
      return this.#repeat(() => this.#consume(client, protocol, lifetimeMs))
    })
    this.#running = Promise.all([...members, this.#repeat(() => this.#commitAll())])
  }

  obstacle(): string | undefined {
    return this.#hasCommitted ? undefined : 'no offset commit has succeeded'
  }

  async finish(ends: readonly (Offset | undefined)[], hasRecovered: boolean): Promise<void> {
    const { clock, recoveryMs, pace, recorder } = this.#context
    const deadline = clock.monotonic() + recoveryMs + consumerSessionMs
    while (ends.some((end = 0, partition) => (this.#positions.get(partition) ?? 0) < end)) {
      // A run that has already failed does not wait for its groups to catch up.
      if (!hasRecovered || recorder.checker.anomalyCount > 0) break
      if (clock.monotonic() > deadline) throw new Error(`group ${this.#group} has not received all records`)
      await delay(clock, pace.recoveryPollMs)
    }
    await this.stop()
    await this.#recordOffsets(recoveryMs)
    await deleteGroups(this.#client, [this.#group], recoveryMs)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.allSettled([...this.#members.keys()].map((member) => member.close()))
    await this.#running
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { clock, recorder } = this.#context
    for (const { signal } = this.#stop; !signal.aborted; await delay(clock, commitIntervalMs, signal))
      await work().catch((error: unknown) => recorder.trouble(this.#group, error))
  }

  async #consume(client: Cluster, protocol: Protocol, lifetimeMs: Millis): Promise<void> {
    const { topic } = this.#context
    const member = new GroupConsumer(client, {
      groupId: this.#group,
      topics: [topic],
      protocol,
      offsetReset: 'earliest',
      commits: 'manual',
      autoCommitMs: undefined,
      sessionTimeoutMs: 6000,
      heartbeatIntervalMs: 500,
      rebalanceTimeoutMs: 10_000,
      consumer: readingOptions({ fetchWaitMs }),
    })
    this.#members.set(member, { lifetimeMs })
    try {
      await this.#read(member)
    } finally {
      this.#members.delete(member)
      await member.close()
    }
  }

  async #read(member: GroupConsumer): Promise<void> {
    const { recorder } = this.#context
    for (let chunk = await member.next(); chunk !== undefined; chunk = await member.next()) {
      const { partition, nextOffset: next, records } = chunk
      const offset = records[0]?.offset ?? next
      recorder.add({ e: 'consumed', t: recorder.now(), group: this.#group, partition, offset, next })
      this.#positions.set(partition, next)
    }
  }

  async #commitAll(): Promise<void> {
    await this.#recordOffsets(answerTimeoutMs)
    for (const [member, life] of this.#members) {
      if (!(await this.#commit(member))) continue
      const now = this.#context.clock.monotonic()
      life.dueAt ??= now + life.lifetimeMs
      // The coordinator has just responded, so the departure is unlikely to be lost, which would stall the group.
      if (now > life.dueAt) return member.close()
    }
  }

  async #recordOffsets(timeoutMs: Millis): Promise<void> {
    const { partitions, recorder } = this.#context
    const committed = await fetchOffsets(this.#coordinator, null, timeoutMs)
    const offsets = new Map(committed.map(({ partition, offset }) => [partition, offset]))
    const event = { e: 'committed', t: recorder.now(), group: this.#group } as const
    for (let partition = 0; partition < partitions; partition++)
      recorder.add({ ...event, partition, offset: offsets.get(partition) ?? -1 })
  }

  /**
   * Commits without a retry, because the checker must know every attempt that may take effect later. Returns false if
   * the member has no partitions.
   */
  async #commit({ membership, assignment }: GroupConsumer): Promise<boolean> {
    const { topic: name, recorder } = this.#context
    const partitions = assignment.map(({ partition }) => ({
      partitionIndex: partition,
      committedOffset: this.#positions.get(partition) ?? 0,
      committedMetadata: '',
    }))
    if (membership === undefined || partitions.length === 0) return false
    const { memberId, epoch: generationIdOrMemberEpoch } = membership
    let isAcknowledged = false
    try {
      await this.#coordinator.request({
        api: offsetCommit,
        input: { groupId: this.#group, memberId, generationIdOrMemberEpoch, topics: [{ name, partitions }] },
        maxVersion: 9, // Later versions need topic ids.
        errorOf: ({ topics }) => ({ code: topics[0]?.partitions.find(({ errorCode }) => errorCode)?.errorCode ?? 0 }),
      })
      this.#hasCommitted = isAcknowledged = true
      return true
    } finally {
      for (const { partitionIndex: partition, committedOffset: offset } of partitions)
        recorder.add({ e: 'commit', t: recorder.now(), group: this.#group, partition, offset, isAcknowledged })
    }
  }
}
