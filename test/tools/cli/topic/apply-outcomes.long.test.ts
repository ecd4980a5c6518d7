/** Tests the exit code of `samsa topic apply` in situations that the single commands handle too. */
import t, { type Test } from 'tap'
import { alterReassignments, listReassignments } from '../../../../lib/client/admin/reassignments.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'
import { start } from '../../backup/support.ts'

async function startWithApply(t: Test, options = {}) {
  const started = await start(t, options)
  const apply = (topics: object, ...flags: string[]) =>
    runCommand(['topic', 'apply', '-', '-b', started.cluster.bootstrap, '--timeout=120', ...flags], {
      input: JSON.stringify({ topics }),
    })
  return { ...started, apply }
}

t.test('with a node down, apply creates topics, reports a stuck move, and reverts it', async (t) => {
  const { cluster, client, apply } = await startWithApply(t, { nodes: 3, topics: { a: { replicas: 2 } } })
  const replicasOf = async (name: string) =>
    (await client.retry(60_000, () => client.metadata([name]))).topics[0].partitions[0].replicas
  const before = await replicasOf('a')
  const spare = [1, 2, 3].find((id) => !before.includes(id))
  await cluster.chaos('stop', String(spare))
  await until(
    'the node is fenced',
    async () => (await client.metadata([]).catch(() => undefined))?.brokers.length === 2,
  )
  assertMatch(t, await apply({ b: { replicas: 3 } }), { code: 0 })
  t.equal((await replicasOf('b')).length, 3)
  assertMatch(t, await apply({ c: { replicas: 4 } }), { code: 1, stderr: /topic "c".*only 3 broker/ })
  await alterReassignments(client, [{ topic: 'a', partition: 0, replicas: [...before, spare] }], 60_000)
  assertMatch(t, await apply({ a: { replicas: 3 } }, '--timeout=1'), { code: 3 })
  assertMatch(t, await apply({ a: { replicas: 3 } }, '--no-wait'), { code: 0 })
  assertMatch(t, await apply({ a: { replicas: 2 } }), { code: 0 })
  t.strictSame(
    { replicas: await replicasOf('a'), moves: await listReassignments(client, 60_000) },
    { replicas: before, moves: [] },
  )
  await cluster.chaos('kill', String(before[0]))
  await until(
    'the quorum is lost',
    async () => (await runCommand(['quorum', 'describe', '-b', cluster.bootstrap, '--timeout=1'])).code !== 0,
  )
  assertMatch(t, await apply({ a: { replicas: 2 } }, '--timeout=1'), { code: 3 }, 'stale metadata proves nothing')
})

t.test('apply accepts more partitions than fit in one request', async (t) => {
  const { apply } = await startWithApply(t, { set: { 'num.partitions': 120 } })
  const topics = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`t${index}`, {}]))
  assertMatch(t, await apply(topics, '--dry-run'), { code: 6, stderr: 'Nothing was changed, because of --dry-run.\n' })
})

t.test('apply retries a temporary error, and reports a permanent one', async (t) => {
  const { cluster, apply, run } = await startWithApply(t)
  cluster.fail({ api: 'CreateTopics', error: 'THROTTLING_QUOTA_EXCEEDED', times: 3 })
  assertMatch(t, await apply({ a: {} }), { code: 0 })
  cluster.fail({ api: 'CreateTopics', error: 'TOPIC_AUTHORIZATION_FAILED' })
  assertMatch(t, await apply({ b: {} }), { code: 4 })
  t.equal((await run('topic list --quiet')).out, 'a\n')
})

t.test('the alias of kafka-topics.sh refuses regular expressions, and uses an existing name literally', async (t) => {
  const { run } = await start(t, { topics: { 'tmp-1': {}, 'tmp.1': {}, 'tmp.2': {} } })
  for (const action of ['--delete --yes --if-exists', '--describe', '--alter --partitions 2'])
    for (const name of ['tmp-.*', 'tmp-*', 'tmp-1,tmp.2', 'tm..1'])
      t.equal((await run(`kafka-topics.sh ${action} --topic ${name}`)).code, 2, `${action} ${name}`)
  t.equal((await run('kafka-topics.sh --delete --topic tmp.1')).code, 0)
  t.equal((await run('kafka-topics.sh --list')).out, 'tmp-1\ntmp.2\n')
})
