/**
 * The first check of a producer's records, which must be exactly one complete batch of magic 2. As in Kafka, this comes
 * before all other checks of the partition, even of `acks`, and trailing bytes that cannot be a batch are ignored.
 * batch-validation.ts then checks the batch itself.
 */
import {
  batchHeaderBytes,
  batchOverheadBytes,
  batchSizeBytes,
  currentMagic,
  magic,
  readHeader,
} from '../../../common/record-batch.ts'
import { type BatchRejection, rejectBatch } from './batch-rejection.ts'

/** The smallest valid length field in any format, which is the overhead of a magic 0 message. */
const minLength = 14
/** The number of bytes up to and including the magic byte. Anything shorter cannot be a batch. */
const bytesToMagic = 17

/** The result of a structural check of the bytes at a position. */
type Format = 'incomplete' | 'badLength' | 'badMagic' | 'complete'

function formatAt(records: Buffer, position: number): Format {
  const left = records.length - position
  if (left < batchOverheadBytes) return 'incomplete'
  const size = batchSizeBytes(records, position)
  if (size < minLength + batchOverheadBytes) return 'badLength'
  if (left < bytesToMagic) return 'incomplete'
  const version = magic(records, position)
  if (version < 0 || version > currentMagic) return 'badMagic'
  return size <= left ? 'complete' : 'incomplete'
}

/** Returns the batch as a view of `records`, or a rejection. */
export function singleBatch(records: Buffer): Buffer | BatchRejection {
  const header = records.length < batchHeaderBytes ? undefined : readHeader(records)
  if (header?.sizeBytes === records.length && header.magic === currentMagic) return records
  switch (formatAt(records, 0)) {
    case 'incomplete':
      return rejectBatch('INVALID_RECORD')
    case 'badLength':
      return rejectBatch('CORRUPT_MESSAGE', `invalid record batch size: ${batchSizeBytes(records)} bytes`)
    case 'badMagic':
      return rejectBatch('CORRUPT_MESSAGE', `unknown record batch magic: ${magic(records)}`)
    case 'complete':
      break
  }
  if (magic(records) !== currentMagic) return rejectBatch('INVALID_RECORD')
  const size = batchSizeBytes(records)
  switch (formatAt(records, size)) {
    case 'incomplete':
      return records.subarray(0, size)
    case 'complete':
      return rejectBatch('INVALID_RECORD')
    case 'badLength':
    case 'badMagic':
      return rejectBatch('CORRUPT_MESSAGE')
  }
}
