/**
 * Detects a table and a stream whose producers assign keys to different partitions. librdkafka, for example, hashes
 * keys with CRC-32, whereas Java, Samsa and `keyBy` use murmur2.
 */
import { partitionForKey } from '../../../protocol/murmur2.ts'
import { keyBytes } from '../../../common/key-text.ts'

/** The number of distinct keys of each side that are examined. */
const sampleKeys = 200
/** Another partitioner agrees with murmur2 on this many keys at most once in a million cases. */
const convincingKeys = 20

/** Examines the first keys of the rows and of the records in one partition. */
export class PartitionerCheck {
  readonly #partition: number
  readonly #partitions: number
  readonly #keys = { rows: new Set<string>(), records: new Set<string>() }
  readonly #partitioners: { rows?: 'murmur2' | 'other'; records?: 'murmur2' | 'other' } = {}

  /** `records` is the stream's partitioner, if it is known. */
  constructor(partition: number, partitions: number, records: 'murmur2' | undefined) {
    this.#partition = partition
    this.#partitions = partitions
    if (records !== undefined) this.#partitioners.records = records
  }

  add(side: 'rows' | 'records', key: string): void {
    const keys = this.#keys[side]
    if (keys.size >= sampleKeys || keys.has(key)) return
    keys.add(key)
    if (partitionForKey(keyBytes(key), this.#partitions) !== this.#partition) this.#partitioners[side] = 'other'
    else if (keys.size >= convincingKeys) this.#partitioners[side] ??= 'murmur2'
  }

  /** Whether exactly one side uses murmur2. If neither does, they probably use the same other partitioner. */
  get hasMismatch(): boolean {
    const { rows, records } = this.#partitioners
    return rows !== undefined && records !== undefined && rows !== records
  }
}
