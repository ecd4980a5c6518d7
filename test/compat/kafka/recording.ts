/** Stores Kafka's responses to the scenarios, one step per line, so that a test can compare them without Kafka. */
import { readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Fields, Transcript } from './comparison.ts'
import { textFields } from './explanations.ts'

export const recordingPath = 'test/compat/kafka/responses.jsonl.gz'

/** Kafka's messages and documentation belong to Kafka, and the comparison only needs to know where it sends them. */
const withoutTexts = (fields: Fields) =>
  Array.from(fields, ([field, value]) => [field, textFields.test(field) && /^"(?!"$)/.test(value) ? '"text"' : value])

export function writeRecording(transcript: Transcript, path = recordingPath): void {
  const lines = Array.from(transcript, ([step, fields]) => {
    // Kafka returns some lists in hash order, which would change the file with every recording.
    const sorted = withoutTexts(fields).sort(([a], [b]) => (a < b ? -1 : 1))
    return `${JSON.stringify({ step, fields: Object.fromEntries(sorted) })}\n`
  })
  writeFileSync(path, gzipSync(lines.join('')))
}

export function readRecording(path = recordingPath): Transcript {
  const lines = gunzipSync(readFileSync(path)).toString().trim().split('\n')
  const steps: { step: string; fields: Record<string, string> }[] = lines.map((line) => JSON.parse(line))
  return new Map(steps.map(({ step, fields }) => [step, new Map(Object.entries(fields))]))
}
