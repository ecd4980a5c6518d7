/** Writes the records of a dump to their topics. */
import { computedCrc, storedCrc } from '../../../common/record-batch.ts'
import { type ConsumedRecord, wholeBatch } from '../../../client/consumer/fetched-batches.ts'
import { type RecordJson, recordOfJson } from '../../../client/consumer/record-json.ts'
import {
  copyBatch,
  copyRecords,
  type CopiedRun,
  mergeForProducing,
  type RecordChange,
} from '../../../client/producer/copy-records.ts'
import type { BatchingProducer } from '../../../client/producer/producer.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import {
  truncatedDumpFailure,
  corruptDumpFailure,
  type DumpFormat,
  type DumpReader,
  parseLine,
} from '../../dump/dump-file.ts'
import type { SchemaTransfer } from '../../common/schema-copies/schema-transfer.ts'

/** How records are transformed and tracked while they are restored. */
export interface CopyOptions {
  readonly change: RecordChange | undefined
  readonly schemas?: SchemaTransfer | undefined
  readonly rename: (topic: string) => string
  /** Called for each run of written records, in order per partition, with the partition's new topic name. */
  readonly copied: (partition: NamedPartition, run: CopiedRun) => void
}

/** Records of a partition that are not written yet. */
interface Pending {
  readonly from: NamedPartition
  records: ConsumedRecord[]
  batches: Buffer[]
  bytes: number
}

/** A partition's records are written when they reach this size, or when the total reaches `maxPendingBytes`. */
const batchBytes = 256 * 1024
const maxPendingBytes = 32 * 1024 * 1024

/** Reads the records that follow the header of a dump, and produces them. */
export class RecordRestorer {
  /** The number of records read so far. */
  count = 0
  readonly #reader: DumpReader
  readonly #format: DumpFormat
  readonly #producer: BatchingProducer
  readonly #options: CopyOptions
  readonly #pending = new Map<string, Pending>()
  #pendingBytes = 0

  constructor(reader: DumpReader, format: DumpFormat, producer: BatchingProducer, options: CopyOptions) {
    this.#reader = reader
    this.#format = format
    this.#producer = producer
    this.#options = options
  }

  /** Copies all records, or stops early when `isStopped` returns true. Throws Failure if the dump is corrupt. */
  async copy(name: string, isStopped: () => boolean): Promise<void> {
    try {
      await this.#read(name, isStopped)
    } finally {
      // The records before a damaged part of the dump are restored too.
      if (!isStopped()) for (const buffered of this.#pending.values()) await this.#write(buffered)
    }
  }

  async #read(name: string, isStopped: () => boolean): Promise<void> {
    while (!isStopped()) {
      const line = this.#reader.line() ?? (await this.#reader.nextLine())
      const isEnd = line?.toString('latin1', 0, 7) === '{"end":'
      if (line === undefined || isEnd) {
        if (line === undefined) throw truncatedDumpFailure(name, this.count)
        if (this.#reader.isEnd(line, this.count)) return
        throw corruptDumpFailure(name, this.count)
      }
      if (this.#format === 'json') await this.#addRecord(line, name)
      else await this.#copyBatch(line, name)
    }
  }

  async #copyBatch(line: Buffer, name: string): Promise<void> {
    const place = parseLine<BatchLine>(line)
    if (place === undefined) throw corruptDumpFailure(name, this.count)
    const bytes = await this.#reader.bytes(place.bytes)
    if (bytes === undefined) throw truncatedDumpFailure(name, this.count)
    if (storedCrc(bytes) !== computedCrc(bytes)) throw corruptDumpFailure(name, this.count)
    this.count += place.records
    const pending = this.#pendingOf(place)
    pending.batches.push(bytes)
    await this.#added(pending, bytes.length)
  }

  async #addRecord(line: Buffer, name: string): Promise<void> {
    const json = parseLine<RecordJson>(line)
    if (json?.headers === undefined) throw corruptDumpFailure(name, this.count)
    this.count++
    const pending = this.#pendingOf(json)
    pending.records.push(recordOfJson(json))
    await this.#added(pending, line.length)
  }

  #pendingOf({ topic, partition }: NamedPartition): Pending {
    const from = { topic, partition }
    let pending = this.#pending.get(partitionKey(from))
    if (pending === undefined)
      this.#pending.set(partitionKey(from), (pending = { from, records: [], batches: [], bytes: 0 }))
    return pending
  }

  async #added(pending: Pending, bytes: number): Promise<void> {
    pending.bytes += bytes
    this.#pendingBytes += bytes
    if (pending.bytes >= batchBytes) await this.#write(pending)
    else if (this.#pendingBytes >= maxPendingBytes)
      for (const buffered of this.#pending.values()) await this.#write(buffered)
  }

  async #write(pending: Pending): Promise<void> {
    const { from, records, batches } = pending
    const { change, rename, copied, schemas } = this.#options
    this.#pendingBytes -= pending.bytes
    pending.records = []
    pending.batches = []
    pending.bytes = 0
    const to = { topic: rename(from.topic), partition: from.partition }
    await schemas?.examine(from.topic, records)
    await schemas?.examineBatches(batches.map((bytes) => wholeBatch(from, bytes)))
    for (const bytes of await mergeForProducing(batches))
      await copyBatch(this.#producer, to, wholeBatch(from, bytes), change, (run) => copied(to, run))
    const kept = change === undefined ? records : records.flatMap((record) => change(record, from))
    await copyRecords(this.#producer, to, kept, (run) => copied(to, run))
  }
}

/** The line that precedes a batch. */
interface BatchLine extends NamedPartition {
  readonly records: number
  readonly bytes: number
}
