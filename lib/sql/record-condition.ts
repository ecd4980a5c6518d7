/** Evaluates the condition of a `where` clause on fetched records. */
import type { ConsumedRecord, RecordChunk } from '../client/consumer/fetched-batches.ts'
import { condition } from './compile.ts'
import { FetchedRecord } from './fetched-record.ts'
import { missingFieldsText } from './missing-fields.ts'
import { parseCondition } from './parser.ts'
import { newObservations, problemTexts } from './warnings.ts'

/** A compiled condition, with a hint about fields that no record has and values that it could not convert. */
export interface RecordCondition {
  readonly isMet: (record: ConsumedRecord, chunk: Pick<RecordChunk, 'topic' | 'partition'>) => boolean
  hint(): string | undefined
}

/** Compiles a condition for the records of one topic. Throws SqlError. */
export function recordCondition(
  text: string,
  topic: string,
  nowMs: number,
  observations = newObservations(),
): RecordCondition {
  let last: FetchedRecord | undefined
  const holds = condition(parseCondition(text), { sources: [topic], nowMs, observations })
  return {
    isMet: (record, chunk) => holds({ records: [(last = new FetchedRecord(chunk, record))] }) === true,
    hint: () =>
      [missingFieldsText(observations.fields, last?.value ?? null) ?? [], problemTexts(observations)]
        .flat()
        .join(' ') || undefined,
  }
}
