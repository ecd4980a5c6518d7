/** Follows the progress of the programs that write this program's inputs. They may run in other processes. */
import type { Input, Plan } from '../core/types.ts'
import type { RunningTask } from './running-task.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { partsWriting, upstreamOf, UpstreamTime } from '../core/upstream-time.ts'
import type { Graph, Upstream } from '../core/graph.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { followsUpstream } from '../core/task-time.ts'
import { parseNotes } from './task-notes.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import { planIn } from './cluster-plan.ts'
import { ProgramError } from '../core/failures.ts'
import { partitionKey, type NamedPartition } from '../../../client/topic-partition.ts'

const requestMs: Millis = 30_000
const pollMs: Millis = 50
/** The time after which an upstream program is planned again, in order to notice added partitions. */
const planMs: Millis = 1000
/** The time without progress after which the program reports what it is waiting for. */
const patienceMs: Millis = 20_000

/** Dependencies of `UpstreamPrograms`. */
export interface UpstreamDeps {
  readonly cluster: Cluster
  readonly plan: Plan
  readonly warn: (text: string) => void
  readonly isClosed: () => boolean
}

/** The upstream programs of one worker. */
export class UpstreamPrograms {
  readonly #deps: UpstreamDeps
  readonly #times: readonly UpstreamTime[]
  readonly #plans = new Map<Graph, { readonly plan: Plan; readonly at: Millis }>()
  readonly #coordinators = new Map<string, GroupCoordinator>()
  /** The last known offsets of each program, by partition. */
  readonly #committed = new Map<string, ReadonlyMap<string, { readonly offset: Offset; readonly metadata: string }>>()
  /** The last marker that was reported for each input, and the tasks that received it. */
  readonly #reported = new Map<Input, { readonly marker: string; readonly tasks: readonly RunningTask[] }>()
  #warnAt: Millis
  #isReporting = false

  constructor(deps: UpstreamDeps) {
    const { plan } = deps
    this.#deps = deps
    this.#times = plan.parts
      .flatMap(({ inputs }) => inputs.filter(followsUpstream))
      .map((input) => new UpstreamTime(plan, input))
    this.#warnAt = this.#now() + patienceMs
  }

  /** Gives the tasks the time of their upstream programs. Returns whether they must process. Throws KafkaError. */
  async reportTimes(tasks: readonly RunningTask[]): Promise<boolean> {
    if (this.#isReporting || tasks.length === 0) return false
    this.#isReporting = true
    let hasChanged = false
    try {
      for (const time of this.#times) if (await this.#report(time, tasks)) hasChanged = true
    } finally {
      this.#isReporting = false
    }
    return hasChanged
  }

  async #report(time: UpstreamTime, tasks: readonly RunningTask[]): Promise<boolean> {
    const { input } = time
    const plan = await this.#planOf((upstreamOf(input) as Upstream).graph)
    const committed = await this.#fetch(plan.program)
    const markers = partsWriting(plan, input.topic).flatMap(({ inputs, partitions: length }) =>
      Array.from({ length }, (_, partition) =>
        inputs
          .map(({ topic }) => parseNotes(committed.get(partitionKey({ topic, partition }))?.metadata ?? '').outputTime)
          .find(Boolean),
      ),
    )
    if (markers.includes(undefined) && this.#now() > this.#warnAt) {
      this.#warnAt = Infinity
      this.#deps.warn(
        `Warning: time does not advance until "${plan.program}" has published its time. Make sure that its current version is running.`,
      )
    }
    const [marker, last] = [time.combine(markers), this.#reported.get(input)]
    const readers = tasks.filter(({ part }) => part.inputs.includes(input))
    if (readers.length === 0 || (last?.marker === marker && last.tasks === tasks)) return false
    const queries = readers.map(({ partition }) => ({ topic: input.topic, partition, timestamp: latestTimestamp }))
    const ends = await listOffsets(this.#deps.cluster, queries, requestMs, 'readUncommitted')
    for (const [index, { offset }] of ends.entries()) readers[index]?.follow(input.topic, offset, marker)
    this.#reported.set(input, { marker, tasks })
    return true
  }

  /** Waits until an input has the results of all records that the first inputs of its dataflow have now. */
  async #untilWritten(plan: Plan, input: Input): Promise<void> {
    const graph = upstreamOf(input)?.graph
    const writer = graph === undefined ? plan : await this.#planOf(graph)
    const parts =
      input.kind === 'repartition'
        ? plan.parts.filter((part) => part.graph.includes(input.step))
        : isDerived(input)
          ? partsWriting(writer, input.topic)
          : []
    for (const part of parts)
      for (const own of part.inputs) {
        await this.#untilWritten(writer, own)
        await this.#untilProcessed(writer.program, own, part.partitions)
      }
  }

  async #untilProcessed(program: string, input: Input, length: number): Promise<void> {
    const { cluster, warn, isClosed } = this.#deps
    const list = (timestamp: number) => {
      const queries = Array.from({ length }, (_, partition) => ({ topic: input.topic, partition, timestamp }))
      return cluster.retryTopic(requestMs, () => listOffsets(cluster, queries, requestMs, isolationOf(input)))
    }
    const [starts, ends] = await Promise.all([list(earliestTimestamp), list(latestTimestamp)])
    for (let [lastLag, warnAt] = [Infinity, Infinity]; ;) {
      const committed = this.#committed.get(program)
      const lag = ends.reduce(
        (sum, end, index) =>
          sum +
          Math.max(
            0,
            end.offset - Math.max(starts[index]?.offset ?? 0, committed?.get(partitionKey(end))?.offset ?? 0),
          ),
        0,
      )
      if (lag === 0) return
      if (lag < lastLag) [lastLag, warnAt] = [lag, this.#now() + patienceMs]
      if (this.#now() > warnAt) {
        warnAt = Infinity
        warn(
          `Warning: the join waits until "${program}" has processed topic "${input.topic}". Make sure that it is running.`,
        )
      }
      await cluster.delay(pollMs)
      if (isClosed()) throw new Error('The program stopped while it was waiting for a table.')
      await this.#fetch(program)
    }
  }

  async #fetch(program: string): Promise<ReadonlyMap<string, { readonly metadata: string }>> {
    const coordinator = this.#coordinators.get(program) ?? new GroupCoordinator(this.#deps.cluster, program)
    this.#coordinators.set(program, coordinator)
    const offsets = new Map(
      (await committedOffsets(coordinator, requestMs)).map((entry) => [partitionKey(entry), entry]),
    )
    this.#committed.set(program, offsets)
    return offsets
  }

  async #planOf(graph: Graph): Promise<Plan> {
    const cached = this.#plans.get(graph)
    if (cached !== undefined && this.#now() - cached.at < planMs) return cached.plan
    const plan = await planIn(this.#deps.cluster, graph).catch((error: unknown) => {
      // An input of the upstream program is being recreated, and that program waits for it.
      if (cached === undefined || !(error instanceof ProgramError)) throw error
      return cached.plan
    })
    this.#plans.set(graph, { plan, at: this.#now() })
    // The known offsets would be too high after a reset of that program.
    this.#committed.delete(graph.name)
    return plan
  }

  /** Returns offsets of joined tables that include every row whose cause was committed before this call. */
  async endsOf(tables: readonly NamedPartition[]): Promise<readonly (NamedPartition & { readonly offset: Offset })[]> {
    const { cluster, plan } = this.#deps
    const listing = plan.parts
      .flatMap(({ inputs }) => inputs)
      .map(async (input) => {
        const queries = tables.flatMap((table) =>
          table.topic === input.topic ? { ...table, timestamp: latestTimestamp } : [],
        )
        if (queries.length === 0) return []
        await this.#untilWritten(plan, input)
        return listOffsets(cluster, queries, requestMs, isolationOf(input))
      })
    return (await Promise.all(listing)).flat()
  }

  #now(): Millis {
    return this.#deps.cluster.deps.clock.monotonic()
  }
}

/** Whether known tasks write an input. */
function isDerived({ kind, step }: Input): boolean {
  return (
    kind === 'repartition' || upstreamOf({ step }) !== undefined || (step.kind === 'table' && step.copyOf !== undefined)
  )
}

/** In a topic that tasks write, committed records can follow an open transaction, which will end shortly. */
function isolationOf(input: Input): Isolation {
  return isDerived(input) ? 'readUncommitted' : 'readCommitted'
}
