/** Tests the results, output and failures of the topic, config, replica and record commands on a real node. */
import { readFile, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { assertExcludes, assertMatch, containing } from '../../support/assertions.ts'
import { runChild, startChild } from '../../support/children.ts'
import { commandsWith, runCommand } from '../../support/commands.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import {
  type NodeProcess,
  program,
  removeFolder,
  startNodeProcess,
  temporaryFolder,
} from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

let node: NodeProcess
let folder: string

t.before(async () => {
  folder = await temporaryFolder()
  node = await startNodeProcess({ dataDir: join(folder, 'data') })
})

t.teardown(async () => {
  await node.stop()
  await removeFolder(folder)
})

const { run, output } = commandsWith(() => ({ cwd: folder, env: { SAMSA_BOOTSTRAP: node.address } }))

const json = async (command: string, input = ''): Promise<unknown> => JSON.parse(await output(command, input))

t.test('creates, lists, describes, alters and deletes topics', async (t) => {
  t.equal(
    await output('topic create a b --partitions 2 --config retention.ms=5000'),
    'Created topic "a": 2 partitions, 1 replica.\nCreated topic "b": 2 partitions, 1 replica.\n',
  )
  t.equal(await output('topic list -q'), 'a\nb\n')
  t.equal(
    await output('topic list'),
    'TOPIC  PARTITIONS  REPLICAS\na               2         1\nb               2         1\n',
  )
  const shape = { name: 'a', id: /^.{22}$/, partitions: 2, replicationFactor: 1, internal: false }
  assertMatch(t, await json('topic list --json'), { topics: [shape, { ...shape, name: 'b' }] })
  const partition = (index: number) => ({
    partition: index,
    leader: 1,
    leaderEpoch: Number,
    replicas: [1],
    isr: [1],
    offline: [],
    startOffset: 0,
    endOffset: 0,
  })
  assertMatch(t, await json('topic describe a --json'), {
    topics: [{ ...shape, configs: { 'retention.ms': '5000' }, partitionList: [partition(0), partition(1)] }],
  })
  const described = await output('topic describe a b')
  assertMatch(t, described, /^a {2}2 partitions, 1 replica, id .{22}\nconfigs: retention.ms=5000\nPARTITION/)
  assertMatch(t, described, /\n\nb {2}2 partitions/)
  assertMatch(t, await run('topic create a'), {
    code: 6,
    stdout: '',
    stderr: 'samsa: topic "a" already exists.\n  Use --if-not-exists to ignore existing topics.\n',
  })
  assertMatch(t, await json('topic create a c --if-not-exists --json'), {
    topics: [
      { ...shape, created: false },
      { name: 'c', created: true },
    ],
    errors: [],
  })
  const half = await run('topic create a d --json')
  t.equal(half.code, 6)
  assertMatch(t, JSON.parse(half.stdout), {
    topics: [{ name: 'd', created: true }],
    errors: [{ name: 'a', error: 'TOPIC_ALREADY_EXISTS' }],
  })
  t.equal(
    await output('topic alter a --partitions 5 --config retention.ms=6000'),
    'Altered topic "a": 5 partitions, retention.ms=6000.\n',
  )
  assertMatch(t, await json('topic describe a --json'), {
    topics: [{ partitions: 5, configs: { 'retention.ms': '6000' } }],
  })
  assertMatch(t, await run('topic alter a --partitions 2'), { code: 1, stderr: /topic "a": .*5 partition/ })
  assertMatch(t, await run('topic alter a'), { code: 2, stderr: /nothing to change/ })
  const deleted = await run('topic delete b c d nope --json')
  t.equal(deleted.code, 5)
  assertMatch(t, JSON.parse(deleted.stdout), { deleted: ['b', 'c', 'd'], errors: [{ name: 'nope' }] })
  assertMatch(t, await run('topic delete b --if-exists'), { code: 0, stdout: 'Topic "b" does not exist.\n' })
  assertMatch(t, await run('topic describe b'), { code: 5, stderr: /^samsa: topic "b" does not exist/ })
})

t.test('explains failures, and adds the protocol error with --verbose', async (t) => {
  assertMatch(t, await run('topic create many --replication-factor 5'), {
    code: 1,
    stderr:
      'samsa: topic "many" needs 5 replicas, but 1 broker is alive (1).\n  Start more nodes, or use --replication-factor 1.\n',
  })
  assertMatch(t, await run('topic create many --replication-factor 5 --verbose'), {
    stderr: containing(`(INVALID_REPLICATION_FACTOR 38 from ${node.address})`),
  })
  assertMatch(t, await run('topic create b@d --verbose'), {
    code: 1,
    stderr: new RegExp(`"b@d" is not a valid topic name[^]*INVALID_TOPIC_EXCEPTION 17 from ${node.address}`),
  })
  assertMatch(t, await run('topic create x --config nonsense=1'), { code: 1, stderr: /invalid config: .*nonsense/ })
  assertMatch(t, await run('topic create'), { code: 2, stderr: /missing required argument/ })
  assertMatch(t, await run('topic create x --partitions many'), { code: 2, stderr: /Expected a whole number from 1/ })
  assertMatch(t, await run('topic create x --prtitions 3'), {
    code: 2,
    stderr: /unknown option '--prtitions'\n\(Did you mean --partitions\?\)/,
  })
  assertMatch(t, await run('tpic'), { code: 2, stderr: /unknown command 'tpic'/ })
  assertMatch(t, await run('topic create orders\r у.auth a\u200Bb'), {
    code: 1,
    stderr:
      /"orders\\r" is not a valid topic name: character 7 is "\\r" \(U\+000D\)[^]*character 1 is "у" \(U\+0443\)[^]*"a\\u200Bb" is not/,
  })
  assertMatch(t, await run('topic list\u00A0-q'), { code: 2, stderr: /unknown command 'list\\u00A0-q'/ })
  const closed = await freePort()
  const unreachable = `--timeout 0.5 --bootstrap 127.0.0.1:${closed}`
  assertMatch(t, await run(`topic list ${unreachable}`), {
    code: 3,
    stderr: /^samsa: cannot reach 127.0.0.1:\d+: connection refused[^]*samsa up/,
  })
  assertMatch(t, await run('topic list --timeout 0.5 --bootstrap no-such-host.invalid:1'), {
    code: 3,
    stderr: /cannot reach no-such-host.invalid:1/,
  })
  assertMatch(t, await run('topic list --bootstrap a:b:c'), { code: 2, stderr: /"a:b:c" is not a valid address/ })
  const viaEnvironment = await runCommand(['topic', 'list', '--timeout', '0.5', '--dir', folder], {
    env: { SAMSA_BOOTSTRAP: `127.0.0.1:${closed}` },
  })
  t.equal(viaEnvironment.code, 3, 'SAMSA_BOOTSTRAP selects the cluster')
  for (const command of ['topic create b@d', 'tpic', `topic list ${unreachable}`])
    assertExcludes(t, (await run(command)).stderr, /^\s+at /m, 'no stack trace')
})

t.test('retries for up to --timeout while no broker is listening yet', async (t) => {
  const port = await freePort()
  const words = ['topic', 'list', '-q', '--bootstrap', `127.0.0.1:${port}`]
  const listing = await startChild(process.execPath, [program, ...words])
  await until('the command says what it waits for', () =>
    /^samsa: cannot reach .+: connection refused.*\n {2}Retrying for up to 15 s/.test(listing.stderr()),
  )
  const forwarder = createServer((socket) => {
    socket.pipe(connect(node.port, '127.0.0.1')).pipe(socket)
  }).listen(port, '127.0.0.1')
  t.teardown(() => forwarder.close())
  assertMatch(t, await listing.ended, { code: 0 })
})

t.test('describes, sets and unsets configs of topics, groups, brokers and the cluster', async (t) => {
  await output('topic create cfg')
  t.equal(
    await output('config set topic cfg retention.ms=1000 cleanup.policy=compact'),
    'Set retention.ms=1000 for topic "cfg".\nSet cleanup.policy=compact for topic "cfg".\n',
  )
  assertMatch(t, await json('config describe topic cfg --json'), {
    type: 'topic',
    name: 'cfg',
    configs: [
      { name: 'cleanup.policy', value: 'compact', source: 'topic' },
      { name: 'retention.ms', value: '1000', source: 'topic', readOnly: false, sensitive: false },
    ],
  })
  assertMatch(t, await output('config describe topic cfg segment.bytes'), /segment.bytes +1073741824 +default/)
  t.ok(((await json('config describe topic cfg --all --json')) as { configs: unknown[] }).configs.length > 15)
  t.equal(
    await output('config unset topic cfg retention.ms cleanup.policy'),
    'Unset retention.ms for topic "cfg".\nUnset cleanup.policy for topic "cfg".\n',
  )
  assertMatch(t, await run('config describe topic cfg'), {
    code: 0,
    stdout: '',
    stderr: /No configs are set for topic "cfg"/,
  })
  await output('config set cluster log.retention.ms=123456')
  assertMatch(t, await output('config describe cluster'), /log.retention.ms +123456 +cluster/)
  assertMatch(t, await output('config describe topic cfg retention.ms'), /retention.ms +123456 +cluster/)
  await output('config unset cluster log.retention.ms')
  await output('config set group readers consumer.session.timeout.ms=50000')
  assertMatch(t, await json('config describe group readers --json'), {
    type: 'group',
    name: 'readers',
    configs: [{ name: 'consumer.session.timeout.ms', value: '50000', source: 'group' }],
  })
  assertMatch(t, await run('config set group readers consumer.session.timeout.ms=1'), { code: 1, stderr: /session/ })
  await output('config unset group readers consumer.session.timeout.ms')
  assertMatch(t, await run('config describe group readers'), {
    code: 0,
    stdout: '',
    stderr: /No configs are set for group "readers"/,
  })
  const refused = await run('config set cluster log.retention.check.interval.ms=1')
  assertMatch(
    t,
    refused,
    { code: 1, stderr: /the cluster rejected the request: Cannot update[^]*restart the nodes/ },
    'not a topic',
  )
  assertMatch(t, await output('config describe broker 1'), /listeners .*static/)
  assertMatch(t, await run('config set topic cfg nonsense=1'), { code: 1, stderr: /nonsense/ })
  assertMatch(t, await run('config set topic nope retention.ms=1'), { code: 5, stderr: /topic "nope" does not exist/ })
  assertMatch(t, await run('config describe broker 7'), { code: 5, stderr: /broker 7 is not registered/ })
  assertMatch(t, await run('config describe broker x'), { code: 2 })
  assertMatch(t, await run('config describe nothing'), { code: 2, stderr: /"nothing" has no configs/ })
  assertMatch(t, await run('config set topic cfg'), { code: 2, stderr: /nothing to set/ })
  assertMatch(t, await run('config set topic cfg x'), { code: 2, stderr: /"x" is not KEY=VALUE/ })
  const cluster = await json('cluster describe --json')
  assertMatch(t, cluster, {
    clusterId: /^.{22}$/,
    controllerId: 1,
    topics: Number,
    partitions: Number,
    underReplicated: 0,
    offline: 0,
    brokers: [
      { id: 1, host: '127.0.0.1', port: node.port, rack: null, fenced: false, leaders: Number, replicas: Number },
    ],
  })
})

t.test('runs reassignment and election commands on a single node', async (t) => {
  await output('topic create moved --partitions 2')
  const partition = { leader: 1, replicas: [1], isr: [1], elr: [], lastKnownElr: [], adding: [], removing: [] }
  assertMatch(t, await json('topic describe moved --json'), {
    topics: [{ minInSyncReplicas: 1, partitionList: [partition, partition] }],
  })
  const topics = (await output('topic list -q'))
    .trim()
    .split('\n')
    .map((name) => ({ name }))
  assertMatch(t, await json('topic describe --json'), { topics }, 'without names, all topics')
  assertMatch(t, await run('topic describe --under-replicated --offline --under-min-isr'), {
    code: 0,
    stdout: '',
    stderr: 'No partition matches.\n',
  })
  t.strictSame(await json('topic describe moved --offline --json'), { topics: [] })
  t.strictSame(await json('reassign plan --topics moved --json'), { version: 1, partitions: [] })
  const plan = (topic: string, replicas: number[]): string =>
    JSON.stringify({ version: 1, partitions: [{ topic, partition: 1, replicas }] })
  const said: readonly (readonly [command: string, code: number, stderr: string | RegExp, input?: string])[] = [
    ['reassign plan', 0, 'No replica needs to move.\n'],
    [
      'reassign plan --topics moved --replication-factor 2',
      1,
      /^samsa: --replication-factor 2 needs 2 brokers, but only 1 broker is available \(1\).\n/,
    ],
    ['reassign plan --drain 1', 1, /has 1 replica, but no broker is available/],
    ['reassign plan --drain 7', 5, /broker 7 does not exist\. Brokers: 1\./],
    ['reassign plan --brokers 2', 5, /broker 2 does not exist\. Live brokers: 1\./],
    ['reassign plan --topics nope', 5, /topic "nope" does not exist/],
    ['reassign execute', 2, /no plan was specified/],
    ['reassign execute nope.json', 5, /file "nope.json" does not exist/],
    ['reassign execute .', 1, /cannot read "\.": it is a directory/],
    ['reassign execute - --drain 1', 2, /a plan file cannot be used together with planning options/, '{}'],
    ['reassign execute -', 2, /standard input is not a valid plan: it has no "partitions" list/, '{}'],
    ['reassign execute - --throttle fast', 2, /Expected a number of bytes/, '{}'],
    [
      'reassign execute - --verbose',
      1,
      /cannot reassign moved\/1: .* broker 7[^]*INVALID_REPLICA_ASSIGNMENT/,
      plan('moved', [1, 7]),
    ],
    ['reassign execute -', 5, /cannot reassign nope\/1/, plan('nope', [1])],
    ['reassign cancel', 0, 'No partition is being reassigned.\n'],
    ['leader elect', 0, 'Every partition has its preferred leader.\n'],
    ['leader elect --topics moved --partition 5', 5, /partition moved\/5 does not exist/],
    ['leader elect --partition 0', 2, /--partition needs exactly one topic/],
  ]
  for (const [command, code, stderr, input] of said)
    assertMatch(t, await run(command, input), { code, stdout: '', stderr }, command)
  assertMatch(t, await run('reassign execute - --json', plan('moved', [1])), { code: 0, stdout: /"state":"done"/ })
  const idle = { reassignments: [], throttle: null, throttleRemoved: null, obstacle: null }
  t.strictSame(await json('reassign status --json'), idle)
  await output('config set cluster leader.replication.throttled.rate=1000')
  await output('config set topic moved leader.replication.throttled.replicas=0:1')
  t.equal(((await json('reassign status --keep-throttle --json')) as { throttle: number }).throttle, 1000)
  assertMatch(
    t,
    await run('reassign status'),
    { code: 0, stdout: 'No partition is being reassigned.\n', stderr: 'Removed the throttle of 1.0 kB/s.\n' },
    'a leftover throttle',
  )
  assertMatch(t, await json('topic describe moved --json'), { topics: [{ configs: {} }] })
  t.strictSame(await json('leader elect --unclean --topics moved --partition 1 --json'), { elected: [], errors: [] })
  await output('topic delete moved')
})

t.test('60,000 produced lines are all consumed, in order within each partition', async (t) => {
  const lines = Array.from({ length: 60_000 }, (_, index) => `${index} ${'x'.repeat(index % 90)}`)
  await writeFile(join(folder, 'lines.txt'), `${lines.join('\n')}\n`)
  await output('topic create file --partitions 6')
  const begun = performance.now()
  const summary = await json('produce file lines.txt --input lines --json')
  const producedMs = performance.now() - begun
  assertMatch(t, summary, { topic: 'file', records: 60_000, failed: 0, bytes: Number })
  const back = await runChild(
    '/bin/sh',
    [
      '-c',
      `"${process.execPath}" "${program}" consume file --from beginning --exit-at-end --bootstrap ${node.address} > back.txt`,
    ],
    { cwd: folder },
  )
  const consumedMs = performance.now() - begun - producedMs
  t.equal(back.code, 0, back.stderr)
  t.comment(
    `produced in ${producedMs.toFixed(0)} ms, consumed in ${consumedMs.toFixed(0)} ms, each with the start of its process`,
  )
  const got = (await readFile(join(folder, 'back.txt'), 'utf8')).trimEnd().split('\n')
  t.ok(got.length === lines.length && [...got].sort().join('\n') === [...lines].sort().join('\n'), 'every line, once')
  for (const [partition, { length }] of (
    await Promise.all([0, 1, 2, 3, 4, 5].map((partition) => output(`consume file -e -p ${partition}`)))
  )
    .map((text) =>
      text
        .trimEnd()
        .split('\n')
        .map((line) => Number.parseInt(line, 10)),
    )
    .map(
      (numbers, partition) =>
        [partition, numbers.filter((number, index) => index > 0 && number <= (numbers[index - 1] ?? 0))] as const,
    ))
    t.equal(length, 0, `partition ${partition} is in order`)
  const head = await runChild(
    '/bin/sh',
    ['-c', `"${process.execPath}" "${program}" consume file --bootstrap ${node.address} | head -n 2`],
    { cwd: folder },
  )
  t.equal(head.stdout.trimEnd().split('\n').length, 2)
  t.equal(head.stderr, '', 'a closed pipe is not an error')
})

t.test('produces lines with keys, headers, tombstones, codecs and explicit partitions', async (t) => {
  await output('topic create keys --partitions 3')
  assertMatch(t, await run('produce keys --key-separator :', 'a:1\nb:2:3\nc:'), {
    code: 0,
    stdout: '',
    stderr: /^3 records to "keys", \d partitions?, .+ in .+\.\n$/,
  })
  t.strictSame((await output('consume keys -e --format %k=%v;')).split(';').sort(), ['', 'a=1', 'b=2:3', 'c='])
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd', 'none'])
    await output(
      `produce keys -q -p 2 --codec ${codec} --header codec=${codec} --key k --acks ${codec === 'none' ? '1' : 'all'}`,
      `${codec}\n`,
    )
  t.equal(
    await output('consume keys -p 2 --from -5 -e -f %k,%v,%h,%K,%V|'),
    ['gzip', 'snappy', 'lz4', 'zstd', 'none'].map((codec) => `k,${codec},codec=${codec},1,${codec.length}|`).join(''),
  )
  await output('produce keys -q -p 1 -k = --null-value NULL', 'gone=NULL\nkept=null\n')
  const lastTwo = await output('consume keys -p 1 -e --from -2 --json')
  assertMatch(t, lastTwo, /"key":"gone","value":null,[^]*"key":"kept","value":"null",/)
  assertMatch(t, await run('produce keys -k :', 'x:1\nnothing\n'), {
    code: 2,
    stderr: /line 2 has no key separator ":": nothing/,
  })
  assertMatch(t, await run('produce keys -p 3', 'x\n'), {
    code: 5,
    stderr: /topic "keys" has no partition 3: its partitions are 0 to 2/,
  })
  assertMatch(t, await run('produce nope', 'x\n'), { code: 5, stderr: /topic "nope" does not exist/ })
  assertMatch(t, await run('produce keys nope.txt'), { code: 5, stderr: /file "nope.txt" does not exist/ })
  assertMatch(t, await run('produce keys --acks 2', ''), { code: 2, stderr: /Allowed choices are 0, 1, all/ })
  await output('topic create small --config max.message.bytes=200')
  assertMatch(t, await run('produce small', `ok\n${'x'.repeat(500)}\n`), {
    code: 1,
    stderr:
      /\d of \d records? were not stored: a batch of \d+ bytes exceeds max.message.bytes of topic "small"[^]*config set/,
  })
})

t.test('round-trips records through JSON input and output', async (t) => {
  await output('topic create json --partitions 1')
  const input = [
    { key: 'k', value: 'v', headers: { h: 'x' }, timestamp: 1_700_000_000_000 },
    { key: null, value: null, timestamp: '2023-11-14T22:13:21Z' },
    { value: { a: [1] }, headers: [{ key: 'h', value: null }], timestamp: 1_700_000_000_002 },
    { key: { base64: '/w==' }, value: 'bytes', timestamp: 1_700_000_000_003 },
  ]
  const typed = '{"id":1000000000000000003,"price":1.10,"by":{"10":"a","9":"b"}}'
  const lines = [...input.map((record) => JSON.stringify(record)), `{"value":${typed},"timestamp":1700000000.0049}`]
  const said = await json('produce json --json', `\uFEFF${lines.join('\r\n')}\r\n\r\n`)
  assertMatch(t, said, {
    topic: 'json',
    records: 5,
    bytes: Number,
    failed: 0,
    partitions: [{ partition: 0, records: 5, firstOffset: 0, lastOffset: 4 }],
  })
  const back = (await output('consume json -e --json'))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)
  const record = { topic: 'json', partition: 0 }
  t.strictSame(back, [
    { ...record, offset: 0, timestamp: 1_700_000_000_000, key: 'k', value: 'v', headers: [{ key: 'h', value: 'x' }] },
    { ...record, offset: 1, timestamp: 1_700_000_001_000, key: null, value: null, headers: [] },
    {
      ...record,
      offset: 2,
      timestamp: 1_700_000_000_002,
      key: null,
      value: '{"a":[1]}',
      headers: [{ key: 'h', value: null }],
    },
    { ...record, offset: 3, timestamp: 1_700_000_000_003, key: { base64: '/w==' }, value: 'bytes', headers: [] },
    { ...record, offset: 4, timestamp: 1_700_000_000_004, key: null, value: typed, headers: [] },
  ])
  await output('topic create copy --partitions 1')
  await output('produce copy --json --timeout 9.0001', await output('consume json -e --json'))
  t.equal(
    (await output('consume copy -e --json')).replaceAll('"copy"', '"json"'),
    await output('consume json -e --json'),
    'a copy is the same',
  )
  assertMatch(t, await run('produce json --json', '{"value":"x"}\nnonsense\n'), {
    code: 2,
    stderr: /line 2 is not JSON: nonsense/,
  })
  assertMatch(t, await run('produce json --json', '{"key":"x"}\n'), { code: 2, stderr: /line 1 has no "value"/ })
})

t.test('consume honors --from, --max and --exit-at-end', async (t) => {
  await output('topic create from --partitions 2')
  for (const partition of [0, 1])
    await output(
      `produce from --json -p ${partition}`,
      Array.from({ length: 10 }, (_, index) =>
        JSON.stringify({ value: `${partition}${index}`, timestamp: 1_700_000_000_000 + index }),
      ).join('\n'),
    )
  const values = async (flags: string): Promise<string[]> =>
    (await output(`consume from ${flags}`))
      .split('\n')
      .filter((line) => line !== '')
      .sort()
  t.equal((await values('-e')).length, 20)
  t.strictSame(await values('-e --from end'), [])
  t.strictSame(await values('-e --from 8'), ['08', '09', '18', '19'])
  t.strictSame(await values('-e --from -1'), ['09', '19'])
  t.strictSame(await values('-e --from 1700000000007 -p 1'), ['17', '18', '19'])
  t.strictSame(await values('-e --from 2023-11-14T22:13:20.008Z'), ['08', '09', '18', '19'])
  t.strictSame(await values('-e --from 2030-01-01T00:00:00Z'), [])
  t.equal((await values('-n 3')).length, 3, 'without --exit-at-end too')
  t.strictSame(await values('-n 0'), [])
  t.strictSame(await values('-e --isolation committed -p 0,1 --from -2'), ['08', '09', '18', '19'])
  assertMatch(t, await run('consume from -e --from 11 -p 0'), {
    code: 1,
    stderr: /offset 11 does not exist yet: from\/0 ends at 10/,
  })
  assertMatch(t, await run('consume from --from yesterday'), {
    code: 2,
    stderr: /--from "yesterday" is not a valid position/,
  })
  assertMatch(t, await run('consume from --format %z'), { code: 2, stderr: /--format has an unknown placeholder "%z"/ })
  assertMatch(t, await run('consume from -p 2'), { code: 5, stderr: /has no partition 2/ })
  assertMatch(t, await run('consume nope'), { code: 5, stderr: /topic "nope" does not exist/ })
})

t.test('prints completion scripts, and completes commands and topic names', async (t) => {
  for (const shell of ['bash', 'zsh', 'fish']) assertMatch(t, await output(`completion ${shell}`), /samsa complete --/)
  t.equal((await runChild('/bin/bash', ['-n'], { input: await output('completion bash') })).code, 0)
  assertMatch(t, await run('completion tcsh'), { code: 2, stderr: /"tcsh" is not supported/ })
  const words = async (...typed: string[]) =>
    (await runCommand(['complete', '--', ...typed], { env: { SAMSA_BOOTSTRAP: node.address } })).stdout
      .split('\n')
      .map((line) => line.split('\t')[0])
      .filter((word) => word !== '')
  t.strictSame(await words('to'), ['topic', 'top'])
  t.strictSame(await words('topic', 'de'), ['describe', 'delete'])
  t.strictSame(await words('consume', 'fi'), ['file'])
  t.strictSame(await words('produce', 'file', '--cod'), ['--codec'])
  t.strictSame(await words('produce', 'file', '--codec', 'l'), ['lz4'])
  t.strictSame(await words('reassign', 'plan', '--topics', 'fi'), ['file'])
  t.strictSame(await words('config', 'set', 'topic', 'cf'), ['cfg'])
})
