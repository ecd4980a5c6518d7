/** Tests ranges of records, CSV, Protobuf without a registry, and the flags of Kafka's tools. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { commandsWith } from '../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const cwd = await temporaryFolder()
const single = { partitions: 1 }
const cluster = await createCluster({ topics: { days: { partitions: 2 }, plain: single, keyed: single, copy: single } })
t.teardown(() => Promise.all([cluster.stop(), removeFolder(cwd)]))
const { run, output } = commandsWith(() => ({ cwd, env: { SAMSA_BOOTSTRAP: cluster.bootstrap } }))
const sorted = async (line: string) => (await output(line)).split('\n').sort().join('')

t.test('reads and deletes up to an offset or a time', async (t) => {
  const records = [1, 2, 3, 4, 5, 6].map((day) => ({ value: day, partition: day % 2, timestamp: `2020-01-0${day}` }))
  await output('topic alter days -c retention.ms=-1')
  await output('produce days --json', JSON.stringify(records))
  t.equal(await sorted('consume days --from 2020-01-02 --until 2020-01-05'), '234')
  t.equal(await sorted('consume days --until 2 -p 1'), '13')
  t.equal(await sorted('consume days --from 2 --until 1'), '')
  assertMatch(t, await run('produce copy --json', JSON.stringify(records)), { code: 5, stderr: /--ignore-partitions/ })
  await output('produce copy --json --ignore-partitions', '{"value":1,"partition":9}')
  t.equal(await sorted('consume copy -e'), '1')
  for (const [flags, code, left] of [
    ['--until 1', 2, '123456'],
    ['--until 1578000000 -p 0', 2, '123456'],
    ['--until 2020-01-03 --dry-run', 0, '123456'],
    ['--until 2020-01-03', 0, '3456'],
    ['--until 2 -p 0', 0, '356'],
    ['--until -1', 0, '56'],
    ['-p 1', 0, '6'],
  ])
    t.strictSame([(await run(`topic empty days ${flags}`)).code, await sorted('consume days -e')], [code, left], flags)
})

t.test('encodes CSV rows as plain Protobuf, and decodes them', async (t) => {
  await mkdir(join(cwd, 'shop'))
  await writeFile(join(cwd, 'shop/b.proto'), 'syntax = "proto3"; message B {}')
  await writeFile(
    join(cwd, 'shop/a.proto'),
    'syntax = "proto3"; import "shop/b.proto"; message Other { B b = 1; } message A { int32 a = 1; }',
  )
  const proto = '--proto shop/a.proto --message A'
  await output(`produce plain --input csv --key-field a ${proto}`, '\uFEFFa\r\n150\r\n')
  // These are the bytes of the first example in Protobuf's encoding guide.
  t.strictSame(JSON.parse(await output('consume plain -e --json')).value, { base64: 'CJYB' })
  await output('produce plain', 'wrong')
  assertMatch(t, await run(`consume plain -e -k = ${proto}`), {
    stdout: '150={"a":150}\n=wrong\n',
    stderr: /offset 1, is left as raw bytes/,
  })
  assertMatch(t, await run('consume plain -e --proto shop/a.proto'), { code: 2, stderr: /messages Other, A/ })
})

t.test("accepts the flags of Kafka's tools", async (t) => {
  await output(
    'kafka-console-producer.sh --topic keyed --property parse.key=true --property key.separator=: --property null.marker=-',
    'k:v\nl:-\n',
  )
  const consumer = 'kafka-console-consumer.sh --topic keyed --isolation-level read_committed'
  const prints = ['key', 'offset', 'headers'].map((part) => `--property print.${part}=true`).join(' ')
  t.equal(
    await output(`${consumer} --from-beginning --max-messages 2 --consumer-property group.id=g ${prints}`),
    'Offset:0\tNO_HEADERS\tk\tv\nOffset:1\tNO_HEADERS\tl\tnull\n',
  )
  for (const group of ['', ' --group g']) t.equal(await output(`${consumer} --timeout-ms 100${group}`), '')
  assertMatch(t, await run(`${consumer} --property print.epoch=true`), { code: 2, stderr: /print.epoch is not/ })
  t.equal(await output('kafka-topics.sh --list --exclude-internal'), 'copy\ndays\nkeyed\nplain\n')
  t.equal(await output('kafka-topics.sh --topic keyed --describe --under-replicated-partitions'), '')
  assertMatch(t, await output('kafka-consumer-groups.sh --describe --all-groups'), /keyed/)
  assertMatch(t, await output('kafka-consumer-groups.sh --group g --describe --members --json'), /"members":\[/)
})

t.test('points to the command that was meant', async (t) => {
  for (const line of ['health', 'cluster health']) assertMatch(t, await run(line), { code: 2, stderr: /samsa status/ })
  for (const line of ['restart 2', 'stop 2']) assertMatch(t, await run(line), { code: 2, stderr: /node stop/ })
})
