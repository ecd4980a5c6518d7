/** Tests offset files as spreadsheets save them. */
import assert from 'node:assert/strict'
import t from 'tap'
import { parseOffsets } from '../../../../lib/tools/cli/group/reset-plan.ts'
import { checkCases } from '../../../support/combinations.ts'

t.test('reads the same offset from every form', (t) => {
  const forms = {
    semicolons: 'a.b;1;1200\r\n;;\r\n',
    tabs: 'a.b\t1\t1200\r',
    'quotes and spaces': '"a.b", "1", "1200"',
    'empty columns': ',a.b,1,1200,,',
    "Excel's separator line": 'sep=;\na.b;1;1200',
    'a title and a header': 'Offsets of billing,,\n\nTopic,Partition,Offset\na.b,1,1200',
    'other columns': 'note;OFFSET;topic;partition\n"x; ""y""";1200;a.b;1',
    'grouped digits': 'a.b,1,"1,200"',
    'German numbers': 'a.b;1,0;1.200,00',
  }
  return checkCases(t, forms, (text) =>
    assert.deepEqual(parseOffsets(text, 'f'), [{ topic: 'a.b', partition: 1, offset: 1200 }]),
  )
})

t.test('rejects a row that it could misread, with its line', (t) => {
  const forms = {
    rounded: '\na,1,1.23457E+11',
    'one or a thousand': '\na;1;1.000',
    fraction: '\na,1,1.5',
    'unquoted groups': 'topic,partition,offset\na,1,1,200',
    'no offset': 'topic,partition,offset\na,1,',
    'a broken row above the header': '\na,1,x\ntopic,partition,offset\nb,1,1',
    'two offset columns': '\ntopic,partition,offset,new offset\na,1,1,2',
  }
  return checkCases(t, forms, (text) =>
    assert.throws(() => parseOffsets(text, 'f'), { exitCode: 2, message: /: line 2 / }),
  )
})
