/** Tests that samples are read in the forms that people have, that only their ids change, and that ids are found. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { firstSerial } from '../../../../lib/tools/chaos/core/application/ids.ts'
import {
  linkingPlace,
  type Match,
  parseMatch,
  serialsByPlace,
  stringsOf,
} from '../../../../lib/tools/chaos/core/application/match.ts'
import { recordMaker } from '../../../../lib/tools/chaos/core/application/sample.ts'
import { readLookupFile, readSampleFile } from '../../../../lib/tools/cli/chaos/application-sample.ts'
import { assertRejects } from '../../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const serial = 1_234_567_890
const text = (bytes: Uint8Array | null | undefined) =>
  bytes === null || bytes === undefined ? null : Buffer.from(bytes).toString()

/** Returns the key, the value and the header values of the first record that is sent for each record of a sample. */
async function sent(name: string, content: string | Buffer, place = 'id', keys = {}) {
  await writeFile(join(folder, name), content)
  const match = parseMatch(place) as Match
  const sample = await readSampleFile(join(folder, name), match, keys)
  const make = recordMaker({ topics: ['orders'], match, sample, keys: 0 }, serial)
  return sample
    .map((_, index) => make(index))
    .map(({ key, value, headers }) => [key, value, ...headers.map((header) => header.value)].map(text))
}

const values = async (...args: Parameters<typeof sent>) => (await sent(...args)).map(([, value]) => value)

t.test('a sample record is sent unchanged except for its id', async (t) => {
  const rest = '"account": 1234567890123456789, "price":10.50,"weight":20.0,"note":"\\u00e9 \\"id\\": 1"'
  t.strictSame(await values('a.jsonl', `{${rest},"order":{"id": 7},"id":7}`, 'order.id'), [
    `{${rest},"order":{"id": ${serial}},"id":7}`,
  ])
})

t.test('a generated id has the same format as the id in the sample', async (t) => {
  const ids = ['6f1c2a3e-9b1d-4c55-8a10-0d2f7e5b9c01', 'ORD-2024-17', '01ARZ3NDEKTSV4RRFFQ69G5FAV', '17', 'first']
  const made = await values('ids.jsonl', ids.map((id) => JSON.stringify({ id })).join('\n'))
  t.strictSame(
    made.map((value) => (JSON.parse(value ?? '') as { id: string }).id),
    [
      '499602d2-9b1d-4c55-8a10-0a1234567890',
      'ORD-2024-1234567891',
      '01ARZ3NDEKTSV4RA1234567892',
      '1234567893',
      'first-1234567894',
    ],
  )
})

t.test('JSON documents, CSV and TSV give the same records', async (t) => {
  const files = {
    'lines.jsonl': '\uFEFF{"id":1,"item":"tea","price":10.50}\r\n\r\n{"id":2,"item":"cake","price":3}\r\n',
    'array.json': '[{"id":1,"item":"tea","price":10.50}, {"id":2,"item":"cake","price":3}]',
    'indented.json': '{\n  "id":1,\n  "item":"tea",\n  "price":10.50\n}\n{\n  "id":2,"item":"cake","price":3\n}\n',
    'table.tsv': 'id\titem\tprice\n1\ttea\t10.50\n2\tcake\t3\n',
    'excel.csv': '\uFEFFsep=;\r\nid;item;price\r\n1;tea;10,50\r\n2;cake;3\r\n;;\r\n',
    'titled.csv': '# exported today, by the shop\nOrders,,\nid, item, price\n1, "tea", 10.50\n2, cake, 3\n',
    'fenced.csv': '```csv\nid,item,price\n1,tea,10.50\n2,cake,3\nTotal,,13.50\n```\n',
    'unicode.txt': Buffer.from('\uFEFFid\titem\tprice\r\n1\ttea\t10.50\r\n2\tcake\t3\r\n', 'utf16le'),
  }
  const expected = [`{"id":${serial},"item":"tea","price":10.50}`, `{"id":${serial + 1},"item":"cake","price":3}`]
  for (const [name, content] of Object.entries(files)) t.strictSame(await values(name, content), expected, name)
})

t.test('a column is sent as numbers only if the conversion would not change any cell', async (t) => {
  t.strictSame(await values('zip.csv', 'id;zip;paid;sum\n1;01234;TRUE;1,234\n2;12345;;5\n'), [
    `{"id":${serial},"zip":"01234","paid":true,"sum":"1,234"}`,
    `{"id":${serial + 1},"zip":"12345","paid":null,"sum":"5"}`,
  ])
})

t.test(
  'keys and headers of the sample are sent, and a key that equals the id is replaced with the new id',
  async (t) => {
    const records =
      '{"key":"c1","value":{"id":1},"headers":{"type":"new"}}\n{"key":"2","value":"{\\"id\\":2}","offset":9}'
    t.strictSame(await sent('records.jsonl', records), [
      ['c1', `{"id":${serial}}`, 'new'],
      [`${serial + 1}`, `{"id":${serial + 1}}`],
    ])
    t.strictSame(await sent('keyed.csv', 'id,customer\n1,c7\n', 'id', { keyField: 'customer' }), [
      ['c7', `{"id":${serial},"customer":"c7"}`],
    ])
    t.strictSame(await sent('log.txt', '[INFO] a, b\n', 'header:trace'), [[null, '[INFO] a, b', `${serial}`]])
  },
)

t.test('lines of any text format are sent as they are, with a placeholder or a key for the id', async (t) => {
  t.strictSame(await values('scans.xml', '<scan id="sc-{{id}}"/>\n'), [`<scan id="sc-${serial}"/>`])
  t.strictSame(await values('rows.csv', '{{id}},boiler,91.50\n'), [`${serial},boiler,91.50`])
  t.strictSame(await values('twice.jsonl', '{"a": {{id}}, "b": "{{id}}"}\n'), [`{"a": ${serial}, "b": "${serial}"}`])
  t.strictSame(await sent('keyed.tsv', 'tk-1\t{"a":1}\n', 'key', { keySeparator: '\\t' }), [
    [`tk-${serial}`, '{"a":1}'],
  ])
  await assertRejects(t, sent('bare.csv', 'r-1,boiler\nr-2,cellar\n'), {
    advice: /write \{\{id\}\} in place of each id/,
  })
})

t.test('the key of a lookup record is its id or its first field', async (t) => {
  await writeFile(
    join(folder, 'customers.json'),
    '[{"name":"a","id":7},{"customer":"c1","tier":2},{"tier":1,"id":"x"}]',
  )
  t.strictSame(
    (await readLookupFile(join(folder, 'customers.json'))).map(({ key }) => text(key)),
    ['7', 'c1', 'x'],
  )
})

t.test('a malformed sample is rejected with the line number', async (t) => {
  await assertRejects(t, sent('bad.jsonl', '{"id":1}\n{"id":2,}\n'), {
    message: /record in line 2 is not a valid JSON/,
  })
  await assertRejects(t, sent('cut.json', '[{"id":1},\n{"id":2'), { message: /cut\.json: / })
  await assertRejects(t, sent('bad.csv', 'id,item\n1,tea\n2,tea,green\n3,cake\n'), { message: /line 3 has 3 cells/ })
})

t.test('an id is found anywhere in an output record, unless --match specifies its location', async (t) => {
  const link = (value: string, place = 'id', headers: { key: string; value: Buffer }[] = []) => {
    const strings = stringsOf({ key: null, value: Buffer.from(value), headers })
    const found = serialsByPlace(strings, (number) => Math.abs(number - serial) < 5)
    return found.get(linkingPlace([...found.keys()], parseMatch(place) as Match) ?? '?')
  }
  t.strictSame(link(`{"id":1999999999,"data":{"orderId":${serial}}}`), [serial])
  t.strictSame(link(`{"id":"INV-${serial}"}`), [serial])
  t.strictSame(link(`billed ${serial}, thanks`), [serial])
  t.strictSame(link('{}', 'id', [{ key: 'source', value: Buffer.from(`${serial}`) }]), [serial])
  t.strictSame(link(`{"orders":[{"id":${serial}},{"id":${serial + 1}}]}`), [serial, serial + 1])
  t.strictSame(link(`{"previous":${serial - 1},"order":${serial}}`), [serial])
  t.equal(link(`{"at":${serial}000}`), undefined)
  t.equal(link(`{"order":${serial}}`, 'id=number'), undefined)
})

t.test(
  'a run does not reuse the ids of an earlier run, even if that run generated ids faster than the clock advanced',
  async (t) => {
    const now = 1_800_000_000_000
    const first = firstSerial(now, undefined)
    t.strictSame(
      [firstSerial(now + 1000, first + 5000), firstSerial(now + 1000, first + 50)],
      [first + 5000, first + 100],
    )
  },
)
