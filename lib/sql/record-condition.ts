/** Evaluates the condition of a `where` clause on fetched records. */
import type { ConsumedRecord, RecordChunk } from '../client/consumer/fetched-batches.ts'
import { compile, type FieldUse, truth } from './compile.ts'
import { FetchedRecord } from './fetched-record.ts'
import { missingFieldsText } from './missing-fields.ts'
import { parseCondition } from './parser.ts'

/** A compiled condition, with a hint for when it refers to fields that no record has. */
export interface RecordCondition {
  readonly isMet: (record: ConsumedRecord, chunk: Pick<RecordChunk, 'topic' | 'partition'>) => boolean
  hint(): string | undefined
}

/** Compiles a condition for the records of one topic. `fields` tracks the fields that it reads. Throws SqlError. */
export function recordCondition(
  text: string,
  topic: string,
  nowMs: number,
  fields = new Map<string, FieldUse>(),
): RecordCondition {
  let last: FetchedRecord | undefined
  const holds = truth(compile(parseCondition(text), { sources: [topic], nowMs, fields }))
  return {
    isMet: (record, chunk) => holds({ records: [(last = new FetchedRecord(chunk, record))] }) === true,
    hint: () => missingFieldsText(fields, last?.value ?? null),
  }
}
