/**
 * Encodes the values of a run's records. A value identifies its record, so that lost, duplicate and moved records can
 * be reported.
 */

/** Identifies a record by its producer, partition and sequence number. */
export interface RecordName {
  readonly producer: number
  readonly partition: number
  readonly seq: number
}

/** Encodes a record's identity as its value. The length of the value varies with `seq`. */
export function encodeValue({ producer, partition, seq }: RecordName): Buffer {
  const text = `${producer} ${partition} ${seq} `
  return Buffer.from(text.padEnd(lengthOf(seq), '.'), 'latin1')
}

/** Decodes a value. Returns undefined if it is corrupt or was not written by a chaos run. */
export function decodeValue(value: Buffer | null): RecordName | undefined {
  if (value === null || value.length > 256) return undefined
  const match = /^(\d{1,3}) (\d{1,4}) (\d{1,9}) \.*$/.exec(value.toString('latin1'))
  if (match === null) return undefined
  const [producer, partition, seq] = [Number(match[1]), Number(match[2]), Number(match[3])]
  return value.length === lengthOf(seq) ? { producer, partition, seq } : undefined
}

/** Identifies the copy that a transaction writes for a record of the run's topic. */
export interface CopyName {
  /** The transaction that wrote the copy. */
  readonly transaction: number
  /** The offset of the original record in the run's topic. */
  readonly record: number
}

/** Encodes a copy. The value starts with a letter, which distinguishes it from a producer's record. */
export function encodeCopy({ transaction, record }: CopyName): Buffer {
  return Buffer.from(`copy ${transaction} ${record}`, 'latin1')
}

/** Decodes a copy. Returns undefined if the value is not a copy. */
export function decodeCopy(value: Buffer | null): CopyName | undefined {
  const match = /^copy (\d{1,9}) (\d{1,9})$/.exec(value?.toString('latin1', 0, 64) ?? '')
  return match === null ? undefined : { transaction: Number(match[1]), record: Number(match[2]) }
}

/** Returns the length of a value, from 64 to 191 bytes. */
function lengthOf(seq: number): number {
  return 64 + ((seq * 37) % 128)
}
