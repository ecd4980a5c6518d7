/** Indexes the events of a run against an application, so that the timeline of a record can be reconstructed. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type {
  ApplicationEvent,
  ApplicationRunEvent,
  GoneEvent,
  InputEvent,
  JudgedEvent,
  MembersEvent,
  ProcessEvent,
  ResultEvent,
} from './events.ts'

/** An offset commit. The offset is the next one to read. */
export interface Commit {
  readonly t: Millis
  readonly offset: Offset
}

/** A fault that affected nodes. */
export interface SeenFault {
  readonly id: number
  readonly t: Millis
  readonly kind: string
  readonly nodes: readonly number[]
  /** The time at which the fault was healed; Infinity while it is active. */
  healedAt: Millis
}

/** Formats a partition as `orders/3`. */
export function placeName({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}/${partition}`
}

/** Collects events in the order of the history. */
export class Observation {
  begun: ApplicationEvent | undefined
  judged: JudgedEvent | undefined
  readonly inputs = new Map<string, InputEvent>()
  readonly results = new Map<string, ResultEvent[]>()
  /** The results that the `--result` command printed; undefined if the results are in topics. */
  printed: readonly string[] | undefined
  readonly processes: ProcessEvent[] = []
  readonly faults: SeenFault[] = []
  readonly gone: GoneEvent[] = []
  /** The commits in chronological order, keyed by group and then by partition. */
  readonly #commits = new Map<string, Map<string, Commit[]>>()
  readonly #members = new Map<string, MembersEvent[]>()
  /** The groups that read each partition. */
  readonly #groups = new Map<string, Set<string>>()
  /** The results, keyed by input partition and sorted by input offset. `resultsOf` builds this index. */
  readonly #resultsByPartition = new Map<string, { readonly offset: Offset; readonly sent: Millis }[]>()

  add(event: ApplicationRunEvent): void {
    switch (event.e) {
      case 'application':
        this.begun = event
        return
      case 'input':
        this.inputs.set(event.id, event)
        return
      case 'result':
        addTo(this.results, event.id, event)
        return
      case 'printed':
        this.printed = event.ids
        return
      case 'commit': {
        const commits = this.#commits.get(event.group) ?? new Map<string, Commit[]>()
        this.#commits.set(event.group, commits)
        addTo(commits, placeName(event), event)
        this.#addReader(event.group, placeName(event))
        return
      }
      case 'members':
        addTo(this.#members, event.group, event)
        for (const { partitions } of event.members) for (const name of partitions) this.#addReader(event.group, name)
        return
      case 'gone':
        this.gone.push(event)
        return
      case 'process':
        this.processes.push(event)
        return
      case 'fault':
        this.faults.push({ id: event.id, t: event.t, kind: event.kind, nodes: event.nodes, healedAt: Infinity })
        return
      case 'healed': {
        const fault = this.faults.find(({ id }) => id === event.id)
        if (fault !== undefined) fault.healedAt = event.t
        return
      }
      case 'judged':
        this.judged = event
        return
      case 'trouble':
    }
  }

  /**
   * Returns the group that reads a partition. With several groups it returns undefined, since any of them may have sent
   * the results.
   */
  groupOf(partitionName: string): string | undefined {
    const groups = this.#groups.get(partitionName)
    return groups?.size === 1 ? [...groups][0] : undefined
  }

  /**
   * Returns the commits for a partition, oldest first. The list is empty unless exactly one group reads the partition.
   */
  commitsOf(partitionName: string): readonly Commit[] {
    const group = this.groupOf(partitionName)
    return (group === undefined ? undefined : this.#commits.get(group)?.get(partitionName)) ?? []
  }

  /** Returns the members of the group that reads a partition, after each rebalance. */
  rebalancesOf(partitionName: string): readonly MembersEvent[] {
    const group = this.groupOf(partitionName)
    return (group === undefined ? undefined : this.#members.get(group)) ?? []
  }

  /** Returns when the results of a partition's records were sent, sorted by input offset. */
  resultsOf(partitionName: string): readonly { readonly offset: Offset; readonly sent: Millis }[] {
    if (this.#resultsByPartition.size === 0) {
      for (const [id, results] of this.results) {
        const input = this.inputs.get(id)
        if (input !== undefined)
          for (const { sent } of results)
            addTo(this.#resultsByPartition, placeName(input), { offset: input.offset, sent })
      }
      for (const list of this.#resultsByPartition.values()) list.sort((a, b) => a.offset - b.offset)
    }
    return this.#resultsByPartition.get(partitionName) ?? []
  }

  #addReader(group: string, partitionName: string): void {
    const groups = this.#groups.get(partitionName)
    if (groups === undefined) this.#groups.set(partitionName, new Set([group]))
    else groups.add(group)
  }
}
