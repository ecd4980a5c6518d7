/** Tests the file connectors with files from spreadsheets, Windows tools and applications. */
import { type FileHandle, open, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { fileSink } from '../../../lib/tools/connect/connectors/files/sink.ts'
import { fileSource } from '../../../lib/tools/connect/connectors/files/source.ts'
import type { Data, SourceContext } from '../../../lib/tools/connect/types.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

type Context = SourceContext<typeof fileSource.settings>

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

/** Reads a file until `count` values have arrived. Returns the error message if the source fails or has to wait. */
async function valuesOf(bytes: Buffer | string, settings: Partial<Context['config']>, count = 1) {
  const file = join(folder, 'file')
  await writeFile(file, bytes)
  let waiting: string | undefined
  const ended = new AbortController()
  const config = { file, topic: 't', format: 'lines', encoding: 'utf-8', 'csv.delimiter': ',', ...settings }
  const source = await fileSource.open({
    name: 'file',
    task: 0,
    config,
    texts: new Map(),
    logger: silentLogger,
    clock: systemClock,
    warn() {},
    report: (detail) => {
      if (!/ yet\b/.test(detail)) return
      waiting = detail.replaceAll(file, 'FILE')
      ended.abort()
    },
    offset: () => undefined,
    reject: (error) => Promise.reject(error),
  })
  const values: Data[] = []
  // The timers of the system clock do not keep the process alive.
  const keepAlive = setInterval(() => undefined, 1000)
  try {
    for await (const records of source.read(ended.signal)) {
      values.push(...records.flatMap((record) => ('value' in record ? record.value.data : [])))
      if (values.length >= count) break
    }
    return waiting ?? values
  } catch (error) {
    return (error as Error).message.replaceAll(file, 'FILE')
  } finally {
    clearInterval(keepAlive)
    ended.abort()
    await source.close?.()
  }
}

t.test('reads CSV files exported by spreadsheets', async (t) => {
  const anna = [{ id: '007', name: 'Müller; Anna', amount: '12,50' }]
  const semicolons = { format: 'csv', 'csv.delimiter': ';' }
  const text = 'id;name;amount\r\n007;"Müller; Anna";12,50\r\n'
  t.strictSame(
    await valuesOf(`\uFEFF${text}`, semicolons),
    anna,
    'a byte-order mark is not part of the first column name',
  )
  t.strictSame(await valuesOf(Buffer.from(text, 'latin1'), { ...semicolons, encoding: 'windows-1252' }), anna)
  const euro = Buffer.from('price\n5 \x80\n', 'latin1')
  t.strictSame(await valuesOf(euro, { format: 'csv', encoding: 'windows-1252' }), [{ price: '5 €' }])
  const spaced = 'id, name \n,\n  \n1,Ann\n'
  t.strictSame(await valuesOf(spaced, { format: 'csv' }), [{ id: '1', name: 'Ann' }], 'empty rows are skipped')
  t.strictSame(
    await valuesOf('id,name\n1,5" pipe\n2,"a ""b"",\nc"\n3,x\n', { format: 'csv' }, 3),
    [
      { id: '1', name: '5" pipe' },
      { id: '2', name: 'a "b",\nc' },
      { id: '3', name: 'x' },
    ],
    'a quote inside an unquoted field does not hide a line break',
  )
})

t.test('explains why a file cannot be read, and names the setting to change', async (t) => {
  const latin = Buffer.from('id,name\n1,José\n', 'latin1')
  t.equal(
    await valuesOf(latin, { format: 'csv' }),
    'FILE has a line that is not UTF-8: set encoding=windows-1252, or convert the file: 1,Jos\uFFFD',
  )
  t.equal(
    await valuesOf('a;b\n1;2\n', { format: 'csv' }),
    'FILE has a header line without the delimiter ",": set csv.delimiter=;.',
  )
  t.equal(
    await valuesOf('a,b\n1,2,3\n', { format: 'csv' }),
    'FILE has a line with 3 fields, but the header has 2: 1,2,3',
  )
  t.equal(await valuesOf('{"a":1\n', { format: 'ndjson' }), 'FILE has a line that is not JSON: {"a":1')
})

t.test('handles CSV with a sep= line, duplicate columns, an unclosed quote or UTF-16', async (t) => {
  const csv = { format: 'csv' }
  t.strictSame(await valuesOf('sep=;\r\nid;name\r\n1;"a;b"\r\n', csv), [{ id: '1', name: 'a;b' }])
  t.strictSame(
    await valuesOf('\n,\r\nid,name\n1,Ann\n', csv),
    [{ id: '1', name: 'Ann' }],
    'empty rows precede the header',
  )
  const twice = await valuesOf('id,name,name\n1,Ann,Lee\n', csv)
  t.strictSame(twice, [{ id: '1', name: 'Ann', name_2: 'Lee' }], 'duplicate column names are numbered')
  t.equal(
    await valuesOf('id,size\n1,"5 inches\n2,"6"\n3,"7"\n', csv, 3),
    'FILE has an unclosed quote: close it, and write a quote inside a quoted field as "": 1,"5 inches',
    'an unclosed quote does not swallow the following rows',
  )
  t.equal(await valuesOf(Buffer.from('\uFEFFid\n1\n', 'utf16le'), csv), 'FILE is UTF-16: convert it to UTF-8.')
})

t.test('the status distinguishes an unclosed quote from a missing newline', async (t) => {
  const csv = { format: 'csv' }
  t.equal(
    await valuesOf('id,size\n1,"10 inches\n2,11\n', csv),
    'a row of FILE has a quote that is not closed yet: 1,"10 inches',
  )
  t.equal(await valuesOf('id,size\n1,"10"', csv), 'the last line of FILE does not end with a newline yet')
  t.equal(await valuesOf('id,"size\n1,10\n', csv), 'the header line of FILE has a quote that is not closed yet')
})

t.test('reads lines and NDJSON with Windows line breaks and a byte-order mark', async (t) => {
  t.strictSame(await valuesOf('\uFEFFone\r\n\r\ntwo\r\n', {}, 3), ['one', '', 'two'])
  const json = '\uFEFF{"a":1}\r\n\r\n{"a":2}'
  t.strictSame(
    await valuesOf(json, { format: 'ndjson' }, 2),
    [{ a: 1 }, { a: 2 }],
    'the last object needs no line break',
  )
})

const openCsvSink = (file: string) =>
  fileSink.open({
    ...{ name: 'file', task: 0, texts: new Map(), logger: silentLogger, clock: systemClock },
    config: { file, format: 'csv', 'csv.delimiter': ',' },
    ...{ warn() {}, report: () => undefined, done: () => undefined, reject: (_, error) => Promise.reject(error) },
  })

t.test('the sink appends whole lines, and requests a retry when the disk is full', async (t) => {
  const write = async (path: string): Promise<void> => {
    const sink = await openCsvSink(path)
    const record = { topic: 't', partition: 0, offset: 0, timestamp: 0, key: { data: null } }
    await sink.write([{ ...record, value: { data: { id: 1, name: 'Ada' } } }], []).finally(() => sink.close?.())
  }
  const path = join(folder, 'by-hand.csv')
  await writeFile(path, 'name,id')
  await write(path)
  t.equal(await readFile(path, 'utf8'), 'name,id\nAda,1\n')
  if (process.platform !== 'linux') return void t.pass('a full disk', { skip: 'only Linux has /dev/full' })
  await assertRejects(t, write('/dev/full'), { name: 'RetryError', message: /^Cannot write to \/dev\/full: ENOSPC/ })
})

t.test('the sink fsyncs each write, and repeats the whole write after a failed fsync', async (t) => {
  const path = join(folder, 'synced.csv')
  const handle = await open(path, 'w')
  await handle.close()
  const synced: string[] = []
  t.capture(Object.getPrototypeOf(handle) as FileHandle, 'datasync', async () => {
    if (synced.push(await readFile(path, 'utf8')) === 1) throw new Error('EIO')
  })
  const sink = await openCsvSink(path)
  t.teardown(() => sink.close?.())
  const record = { topic: 't', partition: 0, offset: 0, timestamp: 0, key: { data: null }, value: { data: { id: 1 } } }
  await assertRejects(t, sink.write([record], []), { name: 'RetryError' })
  await sink.write([record], [])
  t.strictSame(synced, ['id\n1\n', 'id\n1\n'])
})
