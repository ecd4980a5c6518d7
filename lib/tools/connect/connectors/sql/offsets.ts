/**
 * Stores consumer offsets in a table of the target database. They are updated in the same transaction as the records,
 * so each record is written exactly once.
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
    return rows
      .map((row) => ({
        topic: String(row['topic']),
        partition: Number(row['topic_partition']),
        from: Number(row['from_offset']),
        to: Number(row['to_offset']),
      }))
      .filter((entry) => keys.has(partitionKey(entry)))
  }

  /** Records the offsets that the next write must find in the table. */
  learn(progress: readonly Progress[]): void {
    for (const entry of progress) this.#ends.set(partitionKey(entry), entry.to)
  }

  /** Updates the offsets. Throws if they have changed, because another task wrote or a commit response was lost. */
  async store(database: Database, progress: readonly Progress[]): Promise<void> {
    const { parameter } = dialects[database.kind]
    for (const { topic, partition, from, to } of progress) {
      const end = this.#ends.get(partitionKey({ topic, partition }))
      const rowKey = [this.#sink, topic, partition]
      const { changed } = await (end === undefined
        ? database.run(`insert into ${this.#name} values (${[0, 1, 2, 3, 4].map(parameter).join()})`, [
            ...rowKey,
            from,
            to,
          ])
        : database.run(
            `update ${this.#name} set from_offset = ${parameter(0)}, to_offset = ${parameter(1)} where sink = ${parameter(2)} and topic = ${parameter(3)} and topic_partition = ${parameter(4)} and to_offset = ${parameter(5)}`,
            [from, to, ...rowKey, end],
          ))
      if (changed !== 1) throw new Error(`Another task is writing ${topic}/${partition} for ${this.#sink}.`)
    }
  }
}
