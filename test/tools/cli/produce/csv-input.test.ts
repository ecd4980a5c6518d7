/** Tests CSV files as spreadsheets save them. */
import t from 'tap'
import { csvInput } from '../../../../lib/tools/cli/produce/csv-input.ts'
import { assertThrows } from '../../../support/assertions.ts'

const read = (text: string, notes: string[] = []) =>
  csvInput(text, { keyField: 'ID' }, (note) => notes.push(note)).map(
    ({ key, value }) => `${String(key)} ${String(value)}`,
  )
const clean = 'id,name,price\n007,"Zoë, ""Z""",1.5\n008,Bo,\n'
const records = ['007 {"id":"007","name":"Zoë, \\"Z\\"","price":1.5}', '008 {"id":"008","name":"Bo","price":null}']

t.test('gives the records of the clean file, and reports omitted lines', async (t) => {
  for (const [text, omissions] of [
    [clean, 0],
    [clean.replaceAll('\n', ',,\r\n,,,,\r\n'), 0],
    ['sep=;\nid;name;price\n007;"Zoë, ""Z""";1,5\n008;Bo;', 0],
    [`Orders,,\n\n${clean}Total,,1.5\n`, 2],
  ] as const) {
    const notes: string[] = []
    t.strictSame([read(text, notes), notes.length], [records, omissions], JSON.stringify(text))
  }
})

t.test('names the cause if a file is malformed', async (t) => {
  for (const [text, cause] of [
    ['1,Bo\n2,Al', /line 1 is not a header/],
    [`${clean}009,Al`, /line 4 has only 2 of the 3 cells/],
    [`${clean}009,Al,1,5`, /line 4 has 4 cells/],
    [`${clean}009,"Al,1`, /line 4 has a quote/],
    [clean + clean, /line 4 repeats the header/],
    [clean.replace('name', ''), /column 2, which has no name/],
    [clean.replace('id', 'key'), /no column "ID"/],
  ] as const)
    assertThrows(t, () => read(text), cause)
})

t.test('rejects formatted numbers, unless they are to be kept', async (t) => {
  for (const cell of ['1,234.5', '1.234,5', '1\u00A0234,5', '$5', '5 €', '5%', '(5)', '5-', '−5', '#DIV/0!', '1.234'])
    assertThrows(t, () => read(`id;n\na;7\nb;${cell}`), /in line 3, column "n", looks like a formatted/, cell)
  for (const cell of ['007', '+4912345', '31.01.2026', '10.100.200.1', '1.2.3'])
    t.strictSame(read(`id;n\na;${cell}`), [`a {"id":"a","n":"${cell}"}`])
  t.equal(String(csvInput('n\n$5', { keepFormats: true }, () => {})[0].value), '{"n":"$5"}')
})
