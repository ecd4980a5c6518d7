/** Packs records into two arrays, which are copied to the sandbox several times faster than objects. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'

/** Records in packed form. */
export interface PackedRecords {
  /** For each record: its offset, timestamp and number of headers, and then the length of each part, or -1 for null. */
  readonly numbers: Float64Array
  /** The keys, values, header names and header values. */
  readonly bytes: Buffer
}

/** Packs records. */
export function packRecords(records: readonly ConsumedRecord[]): PackedRecords {
  const numbers: number[] = []
  const parts: Buffer[] = []
  const add = (part: Buffer | null): void => {
    numbers.push(part?.length ?? -1)
    if (part !== null) parts.push(part)
  }
  for (const { offset, timestamp, key, value, headers } of records) {
    numbers.push(offset, timestamp, headers.length)
    add(key)
    add(value)
    for (const header of headers) {
      add(Buffer.from(header.key))
      add(header.value)
    }
  }
  return { numbers: Float64Array.from(numbers), bytes: Buffer.concat(parts) }
}

/** Yields the records that `packRecords` has packed. */
export function* unpackRecords({ numbers, bytes }: PackedRecords): Generator<ConsumedRecord> {
  let index = 0
  let at = 0
  const number = (): number => numbers[index++] ?? 0
  const part = (): Buffer | null => {
    const length = number()
    return length < 0 ? null : bytes.subarray(at, (at += length))
  }
  while (index < numbers.length) {
    const [offset, timestamp, headerCount, key, value] = [number(), number(), number(), part(), part()]
    const headers = []
    while (headers.length < headerCount) headers.push({ key: part()?.toString() ?? '', value: part() })
    yield { offset, timestamp, key, value, headers }
  }
}
