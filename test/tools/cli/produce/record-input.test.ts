/** Tests the input of `samsa produce`: line endings, encodings and JSON. */
import t from 'tap'
import type { ProducerRecord } from '../../../../lib/client/producer/producer.ts'
import { objectLines } from '../../../../lib/tools/cli/produce/json-document.ts'
import {
  findInvalidUtf8,
  type InputFormat,
  lines,
  recordReader,
} from '../../../../lib/tools/cli/produce/record-input.ts'
import { decodeText, utf8Problem } from '../../../../lib/tools/common/text-encoding.ts'
import { assertMatch, assertRejects, assertThrows } from '../../../support/assertions.ts'

const plain: InputFormat = {
  json: false,
  keySeparator: undefined,
  nullValue: undefined,
  key: undefined,
  headers: [],
  partition: undefined,
}
const asJson = recordReader({ ...plain, json: true })

async function* chunksOf(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let index = 0; index < bytes.length; index += size) yield bytes.subarray(index, index + size)
}

async function linesOf(bytes: Buffer, size = bytes.length): Promise<readonly string[]> {
  const found: string[] = []
  for await (const { texts } of lines(chunksOf(bytes, size))) found.push(...texts.map(String))
  return found
}

const json = (line: string | Buffer): ProducerRecord | undefined => asJson(Buffer.from(line), 7)
const valueOf = (line: string): string | undefined => json(line)?.value?.toString()

t.test('strips line endings and byte-order marks, and converts UTF-16', async (t) => {
  const text = 'größe\n\n日本\nlast'
  const expected = text.split('\n')
  const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le')
  const forms: Readonly<Record<string, Buffer>> = {
    plain: Buffer.from(text),
    'final newline': Buffer.from(`${text}\n`),
    CRLF: Buffer.from(`${text}\n`.replaceAll('\n', '\r\n')),
    'byte-order marks': Buffer.from(`\uFEFF${text}`.replace('日', '\uFEFF日')),
    'UTF-16LE': utf16,
    'UTF-16BE': Buffer.from(utf16).swap16(),
  }
  for (const [name, bytes] of Object.entries(forms))
    for (const size of [2, 3, 7, bytes.length]) t.strictSame(await linesOf(bytes, size), expected, `${name}, ${size}`)
  t.strictSame(await linesOf(Buffer.from('a\rb\n')), ['a\rb'], 'other carriage returns are data')
  await assertRejects(t, linesOf(Buffer.concat([utf16, Buffer.from([0])])), {
    message: /^the text after line 3 is not valid UTF-16/,
  })
})

t.test('finds the first line that is not valid UTF-8', async (t) => {
  const bytes = Buffer.from('aa\nbb\nc\xe9\n\xe9\n', 'latin1')
  for await (const { first, texts } of lines(chunksOf(bytes, bytes.length))) {
    t.equal(findInvalidUtf8({ first, texts }), 2)
    t.equal(findInvalidUtf8({ first, texts: texts.slice(2) }), 0)
    t.equal(findInvalidUtf8({ first, texts: texts.slice(0, 2) }), -1)
    t.equal(findInvalidUtf8({ first, texts: [] }), -1)
  }
  assertMatch(t, utf8Problem(Buffer.from('\uFFFD\n\uFFFDa\xE9', 'utf8').subarray(0, -1)), {
    line: 2,
    text: 'is not UTF-8: byte C3 after "\uFFFDa"',
  })
  const text = 'größe\nx'
  t.equal(decodeText(Buffer.from(`\uFEFF${text}`), 'f'), text)
  t.equal(decodeText(Buffer.from(`\uFEFF${text}`, 'utf16le'), 'f'), text)
  assertThrows(t, () => decodeText(bytes, 'f'), { message: 'f: line 3 is not UTF-8: byte E9 after "c".' })
  t.equal(decodeText(Buffer.from(text, 'utf16le').swap16(), 'f'), text, 'UTF-16 without a mark, as in config files')
  assertThrows(t, () => decodeText(Buffer.from('a\nb\0'), 'f'), { message: /^f: line 2 has a NUL/ })
  assertThrows(t, () => decodeText(Buffer.from('ab', 'utf16le').subarray(1), 'f'), {
    message: /^f: the text starts like UTF-16, but is not valid UTF-16/,
  })
})

t.test('splits keys from values, and handles blank lines', async (t) => {
  const read = recordReader({ ...plain, keySeparator: '\t' })
  t.strictSame(read(Buffer.from('k\tv\t'), 1), { key: Buffer.from('k'), value: Buffer.from('v\t') })
  t.strictSame(read(Buffer.from('\t'), 1), { key: Buffer.from(''), value: Buffer.from('') })
  for (const blank of ['', '  ']) t.equal(read(Buffer.from(blank), 1), undefined)
  assertThrows(t, () => read(Buffer.from('x'), 3), { message: /line 3 has no key separator/ })
  t.strictSame(recordReader(plain)(Buffer.from(''), 1), { value: Buffer.from('') }, 'an empty value')
})

t.test('preserves the original text of JSON values', async (t) => {
  const values = [
    '1000000000000000003',
    '1.10',
    '-0.0e+5',
    'true',
    '[ 1, {"a":"]\\\\\\"" } ]',
    '{"id":1000000000000000003,"by":{"10":"a","9":"b"},"id":1,"e":"\\u00e9","s":"}"}',
  ]
  for (const value of values) {
    t.equal(valueOf(`{"value":${value}}`), value)
    t.equal(valueOf(` { "key" : ${value} , "value" : ${value} } `), value)
    t.equal(json(`{"key":${value},"value":null}`)?.key?.toString(), value)
    t.equal(json(`{"value":null,"headers":{"h":${value}}}`)?.headers?.[0]?.value?.toString(), value)
  }
  t.equal(valueOf('{"value":"a\\n\\"b\\" \\ud83d\\ude00 é"}'), 'a\n"b" 😀 é')
  t.equal(valueOf('{"value":{"base64":"\\/\\/8="}}'), Buffer.from('//8=', 'base64').toString())
  t.equal(json('  '), undefined)
})

t.test('reads JSON arrays, indented objects, and files with CR line endings', async (t) => {
  const read = async (text: string): Promise<readonly string[]> => {
    const found: string[] = []
    for await (const { first, texts } of objectLines(lines(chunksOf(Buffer.from(text), 5)), 'f'))
      for (const [index, line] of texts.entries()) if (line.length > 0) found.push(`${first + index} ${String(line)}`)
    return found
  }
  const [a, b] = ['{"value":1.10}', '{"value":"]"}']
  const documents: readonly (readonly [text: string, ...wanted: string[]])[] = [
    [`${a}\n\n${b}\n`, `1 ${a}`, `3 ${b}`],
    [`[${a},${b}]`, `1 ${a}`, `1 ${b}`],
    [`\uFEFF[\r\n  ${a},\r\n\r\n  ${b}\r\n]\r\n`, `2 ${a}`, `4 ${b}`],
    [`[${a}]\n[${a}]`, `1 ${a}`, `2 ${a}`],
    [`${a}\r${b}\r`, `1 ${a}`, `2 ${b}`],
    ['{\n  "value": 1\n}\n{\n}', '1 {"value": 1}', '4 {}'],
    ['[]'],
  ]
  for (const [text, ...expected] of documents) t.strictSame(await read(text), expected, text)
  for (const cut of [`[${a},`, `[${a}`, '{\n"value":', '['])
    await assertRejects(t, read(cut), { message: 'the JSON input is incomplete.' }, cut)
})

t.test('accepts JSON records in the formats of other tools, such as kcat', async (t) => {
  const headers = [
    { key: 'a', value: Buffer.from('1') },
    { key: 'a', value: null },
  ]
  for (const form of [
    '{"a":"1","a":null}',
    '[{"key":"a","value":"1"},{"value":null,"key":"a"}]',
    '[["a","1"],["a",null]]',
  ])
    t.strictSame(json(`{"value":"","headers":${form}}`)?.headers, headers, form)
  t.strictSame(
    json(
      '{"topic":"t","partition":2,"offset":5,"tstype":"create","ts":1797606469272,"broker":1,"headers":["a","1"],"key":"k","payload":"v"}',
    ),
    {
      value: Buffer.from('v'),
      key: Buffer.from('k'),
      timestamp: 1_797_606_469_272,
      headers: [headers[0]],
      partition: 2,
    },
    'kcat -J',
  )
  t.strictSame(json('{"value":"","partition":"3"}'), { value: Buffer.from(''), partition: 3 })
  for (const none of ['headers', 'partition', 'timestamp'])
    t.strictSame(json(`{"value":"","${none}":null}`), { value: Buffer.from('') })
})

t.test('parses timestamps in all supported formats', async (t) => {
  const times: readonly (readonly [string, number])[] = [
    ['1797606469272.4567', 1_797_606_469_272],
    ['1797606469', 1_797_606_469_000],
    ['1797606469.2724567', 1_797_606_469_272],
    ['"1797606469272"', 1_797_606_469_272],
    ['"2026-12-18 15:07:49.272"', 1_797_606_469_272],
    ['0', 0],
    ['1000', 1000],
    ['-1', -1],
  ]
  for (const [typed, ms] of times) t.equal(json(`{"value":"","timestamp":${typed}}`)?.timestamp, ms, typed)
  for (const ms of [0, -1, 1e8, 1_797_606_469, 1e15])
    t.equal(json(`{"offset":7,"value":"","timestamp":${ms}}`)?.timestamp, ms, `${ms} of a record that was read`)
})

t.test('rejects invalid input, and reports its line number', async (t) => {
  const wrong: readonly (readonly [string | Buffer, RegExp])[] = [
    ['nonsense', /is not JSON: nonsense/],
    [Buffer.from('{"value":"é"}', 'utf16le'), /has a NUL character; it may be UTF-16 without/],
    [Buffer.from('{"value":1}', 'utf16le'), /has a NUL character; it may be UTF-16 without/],
    ['[{"value":1}]', /is not a JSON object/],
    ['{"key":"x"}', /has no "value"/],
    ['{"value":1,"Key":2}', /has an unknown field "Key"/],
    ['{"value":1,"toString":2}', /has an unknown field "toString"/],
    ['{"value":1,"value":2}', /has more than one "value"/],
    ['{"value":1,"payload":2}', /has more than one "value"/],
    ['{"value":{"base64":"a b"}}', /has invalid base64/],
    ['{"value":"\\ud83d"}', /has an unpaired surrogate/],
    ['{"value":1,"partition":"a"}', /has a partition that is not a number/],
    ['{"value":1,"partition":-1}', /has a partition that is not a number/],
    ['{"value":1,"timestamp":"01/02/2026"}', /has an invalid timestamp/],
    ['{"value":1,"timestamp":-5}', /has an invalid timestamp/],
    ['{"value":1,"headers":"a"}', /has headers that are not an object/],
    ['{"value":1,"headers":["a"]}', /has a header without key and value/],
    ['{"value":1,"headers":[{"a":"1"}]}', /has a header without key and value/],
    ['{"value":1,"headers":[1]}', /has a header without key and value/],
    [Buffer.from('{"value":"Am\xe9lie"}', 'latin1'), /is not UTF-8: byte E9 after "{"value":"Am"/],
  ]
  for (const [line, message] of wrong) {
    assertThrows(t, () => json(line), { message }, String(line))
    assertThrows(t, () => json(line), { message: /^line 7 / })
  }
})
