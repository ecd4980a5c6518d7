/**
 * The dump file format: a header line with topics and groups, the records, and a trailer line that detects truncation.
 * Records are either JSON lines, as `consume --json` prints them, or Kafka record batches, each preceded by a line with
 * its partition, offset and size.
 */
import { crc32c } from '../../common/crc32c.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import { ByteOutput } from '../common/byte-output.ts'
import { exit, Failure, usageFailure } from '../common/failure.ts'
import type { CarriedSchema } from '../common/schema-copies/carried-schemas.ts'
import type { topicsFile } from '../topics-file/write.ts'

/** The encoding of the records in a dump. */
export type DumpFormat = 'json' | 'batches'

/** A group's committed offset in the source cluster. */
export interface DumpedOffset extends NamedPartition {
  readonly offset: number
  readonly metadata: string
}

/** The first line of a dump. */
export interface DumpHeader {
  readonly dump: { readonly version: 1; readonly format: DumpFormat; readonly time: string }
  /** The topics, in the format of a topics file. */
  readonly topics: ReturnType<typeof topicsFile>['topics']
  /** The essential configs that each topic inherited from its cluster. Versions up to 0.5.0 did not store them. */
  readonly inherited?: Readonly<Record<string, Readonly<Record<string, string>>>>
  readonly groups: Readonly<Record<string, readonly DumpedOffset[]>>
  /** The schemas that the records refer to. Versions up to 0.7.0 did not store them. */
  readonly schemas?: readonly CarriedSchema[] | undefined
}

/** The last line of a dump. The checksum is the CRC-32C of everything before it. */
interface DumpEnd {
  readonly end: { readonly records: number; readonly crc32c: number }
}

const nothing = Buffer.alloc(0)
/** Batches of at least this size are written without being copied to the buffer. */
const copiedBytes = 32 * 1024

/** Buffers a dump in memory until the caller takes the chunks. */
export class DumpWriter {
  readonly out = new ByteOutput()
  #chunks: Buffer[] = []
  #checksum = 0

  /** Appends a value as a line of JSON. */
  line(value: object): void {
    this.out.text(`${JSON.stringify(value)}\n`)
  }

  /** Appends a batch. The caller must not modify it afterwards. */
  batch(bytes: Buffer): void {
    if (bytes.length < copiedBytes) this.out.write(bytes)
    else this.#chunks.push(this.out.take(), bytes)
  }

  /** Whether the caller should `take` the buffered chunks. */
  get isFull(): boolean {
    return this.#chunks.length > 0 || !this.out.write(nothing)
  }

  /** Returns the chunks added since the last call, and includes them in the checksum. */
  take(): readonly Buffer[] {
    const chunks = [...this.#chunks, this.out.take()].filter(({ length }) => length > 0)
    this.#chunks = []
    for (const chunk of chunks) this.#checksum = crc32c(chunk, this.#checksum)
    return chunks
  }

  /** Returns the trailer line. Call it after all chunks have been taken. */
  end(records: number): Buffer {
    const end: DumpEnd = { end: { records, crc32c: this.#checksum } }
    return Buffer.from(`${JSON.stringify(end)}\n`)
  }
}

/** Reads a dump as lines and byte ranges, and computes its checksum. */
export class DumpReader {
  readonly #input: AsyncIterator<Buffer>
  #buffer: Buffer = Buffer.alloc(0)
  #position = 0
  /** The buffer position at which the most recently returned item starts. */
  #taken = 0
  #checksum = 0
  /** The buffer position up to which the checksum has been computed. */
  #summed = 0

  constructor(input: AsyncIterable<Buffer>) {
    this.#input = input[Symbol.asyncIterator]()
  }

  /** Returns the next line without its newline, or undefined if no complete line is buffered. */
  line(): Buffer | undefined {
    const end = this.#buffer.indexOf(10, this.#position)
    return end < 0 ? undefined : this.#take(end, end + 1)
  }

  /** Returns the next line, reading more input if necessary. Returns undefined at the end of the input. */
  async nextLine(): Promise<Buffer | undefined> {
    for (;;) {
      const line = this.line()
      if (line !== undefined || !(await this.#read(this.#buffer.length - this.#position + 1))) return line
    }
  }

  /** Returns the next `size` bytes, which the caller may modify, or undefined if the input ends first. */
  async bytes(size: number): Promise<Buffer | undefined> {
    const missing = size - (this.#buffer.length - this.#position)
    if (missing > 0 && !(await this.#read(missing))) return undefined
    this.#sum(this.#position + size)
    return this.#take(this.#position + size, this.#position + size)
  }

  /** Whether `line`, the most recently returned line, is a trailer with this record count and a matching checksum. */
  isEnd(line: Buffer, records: number): boolean {
    const end = parseLine<DumpEnd>(line)?.end
    return end?.records === records && end.crc32c === this.#sum(this.#taken)
  }

  #take(end: number, next: number): Buffer {
    this.#taken = this.#position
    this.#position = next
    return this.#buffer.subarray(this.#taken, end)
  }

  /** Reads at least `count` more bytes. Returns false if the input ends first. */
  async #read(count: number): Promise<boolean> {
    this.#sum(this.#position)
    const parts: Buffer[] = [this.#buffer.subarray(this.#position)]
    for (let missing = count; missing > 0;) {
      const next = await this.#input.next()
      if (next.done === true) break
      parts.push(next.value)
      missing -= next.value.length
    }
    const isComplete = parts.reduce((sum, { length }) => sum + length, 0) >= count + (parts[0]?.length ?? 0)
    this.#buffer = Buffer.concat(parts)
    this.#position = this.#taken = this.#summed = 0
    return isComplete
  }

  #sum(end: number): number {
    if (end > this.#summed) this.#checksum = crc32c(this.#buffer.subarray(this.#summed, end), this.#checksum)
    this.#summed = Math.max(end, this.#summed)
    return this.#checksum
  }
}

/** Parses a line of a dump. Returns undefined if it is not valid JSON. */
export function parseLine<T>(line: Buffer): T | undefined {
  try {
    return JSON.parse(line.toString()) as T
  } catch {
    return undefined
  }
}

/** Reads the first line. Throws Failure. */
export async function readHeader(reader: DumpReader, name: string): Promise<DumpHeader> {
  const line = await reader.nextLine()
  if (line === undefined) throw truncatedDumpFailure(name, 0)
  let header: Partial<DumpHeader> | null = null
  if (line.toString('latin1', 0, 8) === '{"dump":') header = parseLine<DumpHeader>(line) ?? null
  if (header?.dump === undefined)
    throw usageFailure(`${name} is not a dump.`, 'Expected a file written by "samsa dump".')
  if (header.dump.version !== 1)
    throw new Failure(exit.failed, `${name} was written by a newer version of Samsa.`, {
      advice: 'Upgrade Samsa to restore it.',
    })
  return header as DumpHeader
}

/** Creates the failure for a corrupt dump. */
export function corruptDumpFailure(name: string, records: number): Failure {
  return new Failure(exit.failed, `${name} is corrupt after ${records} records.`, {
    advice:
      'Copy the file again, or create a new dump. The records up to that point were restored, but group offsets were not.',
  })
}

/** Creates the failure for a dump that has no trailer line. */
export function truncatedDumpFailure(name: string, records: number): Failure {
  return new Failure(exit.failed, `${name} is truncated after ${records} records.`, {
    advice: 'Create a new dump. The records up to that point were restored, but group offsets were not.',
  })
}
