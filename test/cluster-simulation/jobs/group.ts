/** A consumer group whose members join, leave, or stop responding. The group must not skip any record. */
import { latestTimestamp, listOffsets } from '../../../lib/client/admin/offsets.ts'
import type { RecordChunk } from '../../../lib/client/consumer/fetched-batches.ts'
import { GroupConsumer } from '../../../lib/client/consumer/group-consumer.ts'
import type { Millis, Offset } from '../../../lib/common/ids.ts'
import { readingOptions } from '../../../lib/tools/chaos/reader.ts'
import { eventually, type Job, type JobDeps } from './job.ts'
import { simulatedPace } from '../pace.ts'

const members = 2

export const consumerGroup: Job = async (deps) => {
  const group = new Group(deps)
  return (limitMs) => group.finish(limitMs)
}

class Group {
  readonly #deps: JobDeps
  readonly #running: readonly Promise<void>[]
  /** For each partition, the offset up to which the group has read without a gap. */
  readonly #read = new Map<number, Offset>()
  #members = 0
  readonly #open = new Set<GroupConsumer>()
  /** Whether members have stopped joining and leaving. */
  #isCalm = false
  #isOver = false

  constructor(deps: JobDeps) {
    this.#deps = deps
    const protocol = deps.choice.pick(['classic', 'consumer'] as const)
    this.#running = Array.from({ length: members }, () => this.#keepReading(protocol))
  }

  async finish(limitMs: Millis): Promise<void> {
    const { topic, partitions, newClient } = this.#deps
    this.#isCalm = true
    const wanted = Array.from({ length: partitions }, (_, partition) => ({
      topic,
      partition,
      timestamp: latestTimestamp,
    }))
    const ends = await listOffsets(newClient(), wanted, limitMs)
    await eventually(this.#deps, limitMs, async () =>
      ends.some(({ partition, offset }) => (this.#read.get(partition) ?? 0) < offset)
        ? `the group read only up to ${JSON.stringify([...this.#read])} of ${JSON.stringify(ends)}`
        : undefined,
    )
    this.#isOver = true
    for (const member of this.#open) void member.close()
    await Promise.all(this.#running)
  }

  async #keepReading(protocol: 'classic' | 'consumer'): Promise<void> {
    const { topic, newClient, clock, choice, trace } = this.#deps
    while (!this.#isOver) {
      const cluster = newClient()
      const name = `member ${++this.#members}`
      trace(`${name} begins, ${protocol} protocol`)
      const member = new GroupConsumer(cluster, {
        groupId: 'shared',
        topics: [topic],
        protocol,
        offsetReset: 'earliest',
        autoCommitMs: 3000,
        sessionTimeoutMs: 6000,
        commitTimeoutMs: 5000,
        consumer: readingOptions(simulatedPace),
        onAssigned: (partitions) => trace(`${name} gets ${partitions.map(({ partition }) => partition).join(', ')}`),
        onRevoked: (partitions) => trace(`${name} gives up ${partitions.map(({ partition }) => partition).join(', ')}`),
        onLost: (partitions) => trace(`${name} loses ${partitions.map(({ partition }) => partition).join(', ')}`),
        onRetry: (error) => trace(`${name}: ${error.message}`),
      })
      this.#open.add(member)
      const isAbandoned = choice.below(2) === 0
      clock.after(2000 + choice.below(20_000), () => {
        if (this.#isCalm || member.isClosed) return
        trace(`${name} ${isAbandoned ? 'falls silent' : 'leaves'}`)
        if (isAbandoned) cluster.close()
        else void member.close()
      })
      try {
        for (let chunk = await member.next(); chunk !== undefined && !this.#isOver; chunk = await member.next())
          this.#note(chunk)
      } catch (error) {
        trace(`${name} fails: ${String(error)}`)
      }
      await member.close().catch(() => undefined)
      this.#open.delete(member)
      cluster.close()
    }
  }

  #note({ partition, records, nextOffset }: RecordChunk): void {
    const before = this.#read.get(partition) ?? 0
    const first = records[0]?.offset ?? nextOffset
    if (first > before)
      this.#deps.fail(`the group continued partition ${partition} at ${first}, but had only read up to ${before}`)
    this.#read.set(partition, Math.max(before, nextOffset))
  }
}
