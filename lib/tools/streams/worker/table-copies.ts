/** Finds the end offsets of joined tables. A repartitioned table ends only where all rows of its source are copied. */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import { type Isolation, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Plan } from '../core/types.ts'
import { tableCopies } from '../plan.ts'

const requestMs: Millis = 30_000
const pollMs: Millis = 50

type End = NamedPartition & { readonly offset: Offset }

/** Follows the progress of the tasks that copy tables, which may run in other processes. */
export class TableCopies {
  readonly #cluster: Cluster
  readonly #coordinator: GroupCoordinator
  readonly #isClosed: () => boolean
  /** Maps the topic of each copy to its source topic. */
  readonly #copies: ReadonlyMap<string, string>
  readonly #sources: readonly NamedPartition[]
  #committed: ReadonlyMap<string, Offset> = new Map()

  constructor(cluster: Cluster, { program, parts }: Plan, isClosed: () => boolean) {
    this.#cluster = cluster
    this.#coordinator = new GroupCoordinator(cluster, program)
    this.#isClosed = isClosed
    this.#copies = tableCopies(parts.flatMap(({ graph }) => graph))
    this.#sources = [...this.#copies.values()].flatMap((topic) => {
      const length = parts.find(({ inputs }) => inputs.some((input) => input.topic === topic))?.partitions ?? 0
      return Array.from({ length }, (_, partition) => ({ topic, partition }))
    })
  }

  /** Whether the program has a repartitioned table. */
  get hasAny(): boolean {
    return this.#copies.size > 0
  }

  /** Returns offsets that include every row which was committed before this call. Throws KafkaError. */
  async endsOf(tables: readonly NamedPartition[]): Promise<readonly End[]> {
    const copies = tables.filter(({ topic }) => this.#copies.has(topic))
    const others = tables.filter(({ topic }) => !this.#copies.has(topic))
    if (copies.length > 0) await this.#untilCopied()
    // In a copy, committed rows can follow another process's open transaction, which will end shortly.
    return [...(await this.#ends(copies, 'readUncommitted')), ...(await this.#ends(others, 'readCommitted'))]
  }

  async #untilCopied(): Promise<void> {
    const ranges = await wholeRanges(this.#cluster, this.#sources, requestMs)
    while (ranges.some((range) => Math.max(range.from, this.#committed.get(partitionKey(range)) ?? 0) < range.to)) {
      await this.#cluster.delay(pollMs)
      if (this.#isClosed()) throw new Error('The program stopped while a table was being repartitioned.')
      const offsets = await committedOffsets(this.#coordinator, requestMs)
      this.#committed = new Map(offsets.map((entry) => [partitionKey(entry), entry.offset]))
    }
  }

  async #ends(tables: readonly NamedPartition[], isolation: Isolation): Promise<readonly End[]> {
    const queries = tables.map((table) => ({ ...table, timestamp: latestTimestamp }))
    return queries.length === 0 ? [] : listOffsets(this.#cluster, queries, requestMs, isolation)
  }
}
