/** Tests patterns, `samsa wait`, and the incomplete views that need more than one condition at a time. */
import t from 'tap'
import { Admin, Consumer } from '../../../../lib/client/index.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'
import { kafkaDetectors } from '../../../support/failure-detectors.ts'
import { until } from '../../../support/waiting.ts'
import { startChild } from '../../../support/children.ts'
import { program } from '../../../support/node-process.ts'

const acls = { 'authorizer.class.name': standardAuthorizer, 'allow.everyone.if.no.acl.found': true }
const cluster = await createCluster({
  nodes: 3,
  set: { ...kafkaDetectors, ...acls, 'offsets.topic.num.partitions': 1 },
})
t.teardown(() => cluster.stop())
const commands = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: cluster.bootstrap } }))
const output = (line: string, input = '') => commands.output(`${line} --timeout 2m`, input)
async function json(line: string, timeout = '2m') {
  const { code, stdout } = await commands.run(`${line} --json --timeout ${timeout}`)
  return { code, ...JSON.parse(stdout) }
}
const move = (topic: string, replicas: number[]) =>
  output('reassign execute - --wait', JSON.stringify({ version: 1, partitions: [{ topic, partition: 0, replicas }] }))

t.test('list, describe and alter accept patterns, and alter changes the replication factor', async (t) => {
  await output('topic create log-a log-b secret -p 1 -r 1')
  t.equal(await output('topic list log-? none* -q'), 'log-a\nlog-b\n')
  assertMatch(t, await json('topic describe none*'), { code: 5 })
  assertMatch(t, await json('topic alter log-* -p 9'), { code: 2 })
  assertMatch(t, await json('topic alter log-* -p 9 -r 4 --yes'), { code: 1, topics: [] })
  assertMatch(t, await json('topic alter log-* missing -p 2 -r 3 --yes'), {
    code: 5,
    failures: [{ exitCode: 5, error: 'UNKNOWN_TOPIC_OR_PARTITION', resource: 'missing' }],
  })
  const { topics } = await json('topic describe log-*')
  t.strictSame(
    topics.flatMap(({ partitionList }) => partitionList.map(({ replicas }) => replicas.length)),
    [3, 3, 3, 3],
  )
})

t.test('config and wait accept patterns', async (t) => {
  assertMatch(t, await json('config set topic log-* retention.ms=1d'), { code: 2, changed: false })
  assertMatch(t, await json('config set topic none* retention.ms=1d --yes'), { code: 5 })
  assertMatch(t, await json('config set topic log-* retention.ms=1d --yes'), { code: 0, topics: ['log-a', 'log-b'] })
  const retentions = async () =>
    (await json('topic describe log-* secret')).topics.map(({ configs }) => configs['retention.ms'])
  t.strictSame(await retentions(), ['86400000', '86400000', undefined])
  await output('config unset topic *-a retention.ms --yes')
  t.strictSame(await retentions(), [undefined, '86400000', undefined])
  assertMatch(t, await json('wait topic log-* none*', '1'), { code: 3 })
  const waiting = json('wait topic log-* late-?')
  await output('topic create late-1')
  assertMatch(t, await waiting, { code: 0 })
  await output('topic delete late-1')
})

t.test('a topic gets the assigned replicas, and a creation warns if an existing topic differs', async (t) => {
  await output('topic create placed --replica-assignment 3:1,2:3 -c retention.ms=1d')
  t.strictSame(
    (await json('topic describe placed')).topics[0].partitionList.map(({ replicas }) => replicas),
    [
      [3, 1],
      [2, 3],
    ],
  )
  for (const [flags, code] of Object.entries({ '1:1': 2, '1:2,3': 2, '1,': 2, '1 -p 1': 2, '9': 1 }))
    assertMatch(t, await json(`topic create misplaced --replica-assignment ${flags}`), { code }, flags)
  const warningOf = async (flags: string) => {
    const { code, stderr } = await commands.run(`topic create placed --if-not-exists --timeout 2m ${flags}`)
    return [code, /exists with (.*), and was not changed/.exec(stderr)?.[1]]
  }
  t.strictSame(await warningOf('-p 2 -r 2 -c retention.ms=24h -c cleanup.policy=delete'), [0, undefined])
  t.strictSame(await warningOf('--replica-assignment 1:3,2:3 --dry-run'), [
    0,
    'the replicas 3:1,2:3 instead of 1:3,2:3',
  ])
  t.strictSame(await warningOf('-p 3 -r 1 -c retention.ms=1'), [
    0,
    '2 partitions instead of 3, 2 replicas instead of 1, retention.ms=86400000 instead of 1',
  ])
  await output('topic delete placed')
})

t.test('every change warns if min.insync.replicas is then above the replication factor', async (t) => {
  const lines = {
    'topic create isr -r 2 -c min.insync.replicas=3 --dry-run': true,
    'topic create isr -r 2 -c min.insync.replicas=2': false,
    'topic alter isr -r 1 --dry-run': true,
    'topic alter isr -c min.insync.replicas=3': true,
    'topic alter isr -r 3': false,
    'config set topic isr min.insync.replicas=4': true,
    'config set topic isr min.insync.replicas=3': false,
    'topic apply -': true,
  }
  for (const [line, warns] of Object.entries(lines)) {
    const { code, stderr } = await commands.run(`${line} --timeout 2m`, 'topics: { isr: { replicas: 2 } }')
    t.strictSame([code, /warning: topic "isr" has min.insync.replicas/.test(stderr)], [0, warns], line)
  }
  await output('topic delete isr')
})

t.test('a change succeeds if another process makes it between the lookup and the request', async (t) => {
  await output('topic create old grown -p 1')
  await cluster.clientFault('slow', { api: 'Metadata', delay: '1s' })
  const results = await Promise.all(
    ['topic delete old --if-exists', 'topic alter grown -p 2'].flatMap((line) => [json(line), json(line)]),
  )
  await cluster.chaos('heal')
  t.strictSame(
    results.map(({ code }) => code),
    [0, 0, 0, 0],
  )
})

t.test('a file can replace a topic with one whose name collides', async (t) => {
  await output('topic create a.b')
  await output('topic apply -', 'topics: { a.b: { state: absent }, a_b: {} }')
  t.equal(await output('topic list a?b -q'), 'a_b\n')
})

t.test('waits for a group to be stable, and to read every partition', async (t) => {
  await output('produce log-a --partition 1', 'a\n')
  await output('group reset g --topic log-a:0 --to-latest --execute')
  for (const flags of ['g', 'g --caught-up', 'missing']) t.equal((await json(`wait group ${flags}`, '500ms')).code, 3)
  const waiting = json('wait group g --members 1 --caught-up')
  const consumer = new Consumer({
    bootstrapServers: cluster.bootstrap,
    groupId: 'g',
    topics: ['log-a'],
    autoOffsetReset: 'earliest',
    autoCommitIntervalMs: 100,
  })
  const reading = consumer.forEach(() => undefined)
  t.equal((await waiting).code, 0)
  t.equal((await json('wait group g --members 2', '500ms')).code, 3)
  await consumer.close()
  await reading
})

t.test('status reports addresses of different clusters', async (t) => {
  const other = await createCluster()
  t.teardown(() => other.stop())
  const status = await until('both clusters to respond', async () => {
    const result = await json(`status -b ${other.bootstrap},${cluster.bootstrap}`)
    return result.code === 1 && result.findings[0].kind === 'mixedBootstrap' && result
  })
  t.equal(status.healthy, false)
})

t.test('hidden partitions count for health and safety, but are never named', async (t) => {
  await move('secret', [3])
  await output('group reset g --topic secret --to-latest --execute')
  await output('group reset workers --share --topic secret --topic log-a --to-latest --execute')
  await output('acl deny ANONYMOUS to all secret')
  await until('exit code 0 of status', async () => (await json('status')).code === 0)
  assertMatch(t, await json('cluster safe-to-stop 3 --wait'), { warnings: [/^1 partition will be offline/] })
  assertMatch(t, await json('group describe g workers'), { groups: [{ lag: null }, { lag: null }] })
  for (const line of ['dump --all', 'storage verify', 'wait group g --caught-up', 'reassign plan --drain 3'])
    t.equal((await commands.run(`${line} --timeout 2m`)).code, 4, line)
  const server = await startChild(process.execPath, [program, 'http', '--port=0', '--json', '-b', cluster.bootstrap])
  t.teardown(() => void server.process.kill())
  const url = await until('the address', () => /http:\/\/[\d.:]+/.exec(server.stdout())?.[0])
  const get = async (path: string) => (await fetch(`${url}/api/${path}`)).json()
  assertMatch(t, await get('topics'), { incomplete: 'ACLs hide 1 topic from this user.' })
  assertMatch(t, (await get('lags')).groups[0], { group: 'g', lag: null, status: 'unknown' })
  await move('__consumer_offsets', [3])
  await cluster.chaos('kill', '3')
  const status = await until('two offline partitions', async () => {
    const result = await json('status')
    return result.partitions?.offline === 2 && result
  })
  t.equal(JSON.stringify(status).includes('secret'), false)
})

t.test('the list of groups is not empty but unknown while their coordinator is offline', async (t) => {
  for (const line of ['group list', 'lag'])
    assertMatch(t, await json(line), { code: 3, incomplete: /^Some groups may/ })
  const admin = new Admin({ bootstrapServers: cluster.bootstrap, timeoutMs: 1000 })
  t.teardown(() => admin.close())
  await assertRejects(t, admin.listGroups(), { retriable: true })
})
