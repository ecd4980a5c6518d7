/** Reads JSON input that is not one object per line: arrays, indented objects, and files with CR line endings. */
import { usageFailure } from '../../common/failure.ts'
import { decodeText } from '../../common/text-encoding.ts'
import { partsOf } from '../../../common/json-text.ts'
import type { Lines } from './record-input.ts'

const lineFeed = Buffer.from('\n')

/** Passes JSON lines through, and splits any other JSON document into one line per object. Throws Failure. */
export async function* objectLines(input: AsyncIterable<Lines>, file: string): AsyncGenerator<Lines> {
  let isDocument: boolean | undefined
  let document: Buffer[] = []
  for await (const batch of input) {
    isDocument ??= /^\s*(?:\[|\{\s*$)|\r/.test(String(batch.texts[0]))
    if (isDocument) document = document.concat(...batch.texts.map((line) => [line, lineFeed]))
    else yield batch
  }
  if (isDocument !== true) return
  for (const [json, first] of objectsIn(decodeText(Buffer.concat(document), file)))
    // This is safe because a JSON string cannot contain a raw line break.
    yield { first, texts: [Buffer.from(json.replace(/[\r\n]\s*/g, ''))] }
}

/** The objects of a document, each with the line where it starts. */
export function* objectsIn(text: string): Generator<readonly [json: string, line: number]> {
  const values = partsOf(`[${text}]`)
  if (!text.includes(values.at(-1) ?? '')) throw usageFailure('the JSON input is incomplete.')
  let line = 1
  let start = 0
  let end = 0
  for (const json of values.flatMap((value) => (value.startsWith('[') ? partsOf(value) : [value]))) {
    const position = text.indexOf(json, end)
    line += text.slice(start, position).split(/[\r\n]/).length - 1
    yield [json, line]
    start = position
    end = position + json.length
  }
}
