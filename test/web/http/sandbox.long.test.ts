/** Requests that exceed a limit on time or memory fail with a clear error, and harm nothing else. */
import * as zlib from 'node:zlib'
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { avro } from '../../node/registry/support.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { isRunning, runChild } from '../../support/children.ts'
import { nodeArguments, program, removeFolder, startNodeProcess, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from './node-http.ts'

const skip = process.platform !== 'linux' && 'it uses options of ps and ulimit that only Linux has'

t.test('runs schemas, decoding and filters outside of the node', { skip }, async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`
  const node = await startNodeProcess({ set: { 'samsa.http.listener': url } })
  t.teardown(async () => {
    await node.kill()
    await removeFolder(node.dataDir)
  })
  const ask = askAt(url)
  const children = async (): Promise<number[]> => {
    const { stdout } = await runChild('ps', ['-o', 'pid=', '--ppid', String(node.pid)])
    return stdout
      .split('\n')
      .filter((line) => line.trim() !== '')
      .map(Number)
  }
  const register = (subject, schemaType, schema) => ask('POST', `/subjects/${subject}/versions`, { schemaType, schema })
  const produce = (topic, value) => ask('POST', `/api/topics/${topic}/records`, { value })
  for (const name of ['rows', 'text']) await ask('POST', '/api/topics', { name, partitions: 1 })
  await produce('text', 'a'.repeat(5000))
  await ask('GET', '/subjects')
  await ask('GET', '/api/topics/text/records?decode=true')
  t.strictSame(await children(), [], 'no sandbox starts before it is needed')

  await register('pattern', 'JSON', JSON.stringify({ patternProperties: { '^(a+)+$': {} } }))
  const slowFilter = `/topics/text/records?until=end&where=${encodeURIComponent(`_value like '${'%a'.repeat(12)}%b'`)}`
  const [check, search, id] = await Promise.all([
    register('pattern', 'JSON', JSON.stringify({ properties: { [`${'a'.repeat(60)}!`]: {} } })),
    ask('GET', slowFilter),
    register('other', 'AVRO', avro('a')),
  ])
  assertMatch(t, check, { status: 422, json: { error_code: 42201, message: containing('it took longer than 5 s') } })
  assertMatch(t, JSON.parse(search.text), { error: 'LIMIT_EXCEEDED', message: containing('it took longer than 5 s') })
  assertMatch(t, id.json, { id: 2 })

  const hugeFilter = `length(${'replace('.repeat(3)}_value${", 'a', _value)".repeat(3)}) > 0`
  assertMatch(
    t,
    JSON.parse((await ask('GET', `/topics/text/records?until=end&where=${encodeURIComponent(hugeFilter)}`)).text),
    {
      error: 'LIMIT_EXCEEDED',
      message: /more than 384 MB|longer than 5 s/,
    },
  )

  const columns = Array.from({ length: 200 }, (_, n) => `string column${n} = ${n + 1};`).join(' ')
  await register(
    'rows-value',
    'PROTOBUF',
    `syntax = "proto3"; message Batch { repeated Row rows = 1; } message Row { ${columns} }`,
  )
  await produce('rows', { base64: Buffer.from(`000000000300${'0a00'.repeat(400_000)}`, 'hex').toString('base64') })
  assertMatch(t, (await ask('GET', '/api/topics/rows/records?decode=true&cut=100')).json, {
    records: [{ decodedValue: { error: /larger than 67108864 bytes|longer than 5 s/ } }],
  })

  await ask('POST', '/api/topics', { name: 'wide', partitions: 1 })
  const wide = Buffer.from(`000000000300${'0a00'.repeat(100)}`, 'hex').toString('base64')
  const records = Array.from({ length: 60 }, () => ({ value: wide }))
  await ask('POST', '/topics/wide', { records }, { 'Content-Type': 'application/vnd.kafka.binary.v2+json' })
  const lines = (await ask('GET', '/topics/wide/records?until=end&decode=true')).text.trim().split('\n')
  t.strictSame(
    lines
      .map((line) => JSON.parse(line))
      .map(({ offset, decodedValue }) => [offset, JSON.parse(decodedValue.text).rows.length]),
    records.map((_, offset) => [offset, 100]),
    'a batch that decodes to more than one job may return is exported completely',
  )

  assertMatch(t, JSON.parse((await ask('GET', '/topics/text/records?until=end&search=aaa')).text), { offset: 0 })
  const sandboxes = await children()
  t.ok(sandboxes.length > 0)
  await node.kill()
  await until('the sandboxes exit with their node', () => !sandboxes.some(isRunning))
})

const hasZstd = 'zstdCompressSync' in zlib && 'this version of Node.js needs no WebAssembly'

t.test('a node exits with the reason if it lacks address space', { skip: skip || hasZstd }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const words = [process.execPath, program, ...nodeArguments(folder, await freePort())]
  assertMatch(t, await runChild('sh', ['-c', 'ulimit -v 4000000 && exec "$@"', 'sh', ...words]), {
    code: 1,
    stderr: containing('reserves 10 GB of address space'),
  })
})
