/**
 * Stores consumer offsets in a table of the target database. They are updated in the same transaction as the records,
 * so each record is written exactly once. The leader epoch of partition P is the `from_offset` of a row with the
 * partition -1 - P, because earlier versions cannot write to a table with a further column.
 */
import { type NamedPartition, partitionKey } from '../../../../client/topic-partition.ts'
import type { Progress } from '../../types.ts'
import type { Database } from './database.ts'
import { dialects } from './dialects.ts'
import { isTemporary } from './error-kinds.ts'

/** The offset rows of one sink. */
export class OffsetTable {
  readonly #name: string
  readonly #sink: string
  /** The end offset of the last write, keyed by partition. */
  readonly #ends = new Map<string, number>()
  readonly #epochs = new Map<string, number | undefined>()

  constructor(name: string, sink: string) {
    this.#name = name
    this.#sink = sink
  }

  /** Creates the table if it does not exist. Database errors are propagated. */
  async create(database: Database): Promise<void> {
    const columns =
      'sink varchar(200), topic varchar(249), topic_partition integer, from_offset bigint, to_offset bigint'
    const sql = `create table if not exists ${this.#name} (${columns}, primary key (sink, topic, topic_partition))`
    try {
      await database.run(sql)
    } catch (error) {
      // The table may exist anyway, created by a concurrent task or by an administrator.
      await this.read(database, []).catch((readError: unknown) => {
        throw isTemporary(readError) ? readError : error
      })
    }
  }

  /** Reads the stored offsets of these partitions. */
  async read(database: Database, partitions: readonly NamedPartition[]): Promise<readonly Progress[]> {
    const keys = new Set(partitions.map(partitionKey))
    const sql = `select * from ${this.#name} where sink = ${dialects[database.kind].parameter(0)}`
    const { rows } = await database.run(sql, [this.#sink])
    const all = rows.map((row) => ({
      topic: String(row['topic']),
      partition: Number(row['topic_partition']),
      from: Number(row['from_offset']),
      to: Number(row['to_offset']),
    }))
    const epochs = new Map(
      all.map(({ topic, partition, from }) => [partitionKey({ topic, partition: -1 - partition }), from]),
    )
    return all
      .filter((entry) => keys.has(partitionKey(entry)))
      .map((entry) => ({ ...entry, leaderEpoch: epochs.get(partitionKey(entry)) }))
  }

  /** Records the offsets that the next write must find in the table. */
  learn(progress: readonly Progress[]): void {
    for (const entry of progress) {
      this.#ends.set(partitionKey(entry), entry.to)
      if (entry.leaderEpoch !== undefined) this.#epochs.set(partitionKey(entry), entry.leaderEpoch)
    }
  }

  /** Updates the offsets. Throws if they have changed, because another task wrote or a commit response was lost. */
  async store(database: Database, progress: readonly Progress[]): Promise<void> {
    const { parameter } = dialects[database.kind]
    const insert = `insert into ${this.#name} values (${[0, 1, 2, 3, 4].map(parameter).join()})`
    for (const { topic, partition, from, to, leaderEpoch } of progress) {
      const key = partitionKey({ topic, partition })
      const end = this.#ends.get(key)
      const rowKey = [this.#sink, topic, partition]
      const { changed } = await (end === undefined
        ? database.run(insert, [...rowKey, from, to])
        : database.run(
            `update ${this.#name} set from_offset = ${parameter(0)}, to_offset = ${parameter(1)} where sink = ${parameter(2)} and topic = ${parameter(3)} and topic_partition = ${parameter(4)} and to_offset = ${parameter(5)}`,
            [from, to, ...rowKey, end],
          ))
      if (changed !== 1) throw new Error(`Another task is writing ${topic}/${partition} for ${this.#sink}.`)
      if (leaderEpoch === undefined || leaderEpoch === this.#epochs.get(key)) continue
      const epochKey = [this.#sink, topic, -1 - partition]
      const updated = await database.run(
        `update ${this.#name} set from_offset = ${parameter(0)}, to_offset = to_offset + 1 where sink = ${parameter(1)} and topic = ${parameter(2)} and topic_partition = ${parameter(3)}`,
        [leaderEpoch, ...epochKey],
      )
      if (updated.changed === 0) await database.run(insert, [...epochKey, leaderEpoch, 0])
    }
  }
}
