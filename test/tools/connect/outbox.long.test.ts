/** Runs the example of docs/develop/outbox.md, and then the commands that repair a copy. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'
import { program } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startPostgres } from './databases.ts'
import { taskTexts } from './source-tasks.ts'
import { startWorker, valuesOf } from './workers.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())

t.test('an outbox pipeline', { skip: server === undefined && 'PostgreSQL is not installed' }, async (t) => {
  if (server === undefined) return
  const [cluster, database] = await Promise.all([createCluster(), server.connect()])
  const { ask, url, child } = await startWorker(cluster.bootstrap)
  t.teardown(() => (child.process.kill('SIGKILL'), Promise.all([database.close(), cluster.stop()])))
  const env = { ...process.env, SAMSA_BOOTSTRAP: cluster.bootstrap, SAMSA_CONNECT: url, NO_COLOR: '1' }
  const samsa = (command: string) => runChild(process.execPath, [program, ...command.split(' ')], { env })
  const status = async (name = 'outbox') => JSON.stringify((await ask('GET', `/connectors/${name}/status`)).json)
  const page = readFileSync('docs/develop/outbox.md', 'utf8')
  const [tables, file, order] = Array.from(page.matchAll(/```(?:sql|json)\n([^`]*)/g), ([, text]) => text)
  const topic = 'outbox.event.order'

  await t.test('delivers the committed event, and reports the settings that have no effect', async (t) => {
    await database.run(tables)
    const own = {
      'database.password': '',
      'heartbeat.interval.ms': '1000',
      'topic.creation.default.retention.ms': 'long',
    }
    const { json } = await ask('PUT', '/connectors/outbox/config', {
      ...JSON.parse(file).config,
      ...Object.fromEntries(taskTexts(server, own)),
    })
    await until(
      'the stream',
      async () => (await database.run("select from pg_stat_replication where state = 'streaming'")).rows.length > 0,
    )
    await database.run(order.replace('commit', 'rollback') + order)
    await valuesOf(cluster.bootstrap, topic, 1)
    const [, command, expected] = /^\$ samsa (.*)\n([^`]*)/m.exec(page)
    t.equal((await samsa(command)).stdout, expected)
    await until('the warning about the topic', async () =>
      (await status()).includes('without its topic.creation configs'),
    )
    for (const text of [json.warnings[0], await status(), child.stderr()])
      assertMatch(t, text, containing('have no effect: heartbeat.interval.ms'))
  })

  await t.test('a sink follows a reset into its last write', async (t) => {
    await database.run('create table copies (id int, total numeric)')
    await ask('PUT', '/connectors/copy/config', {
      'connector.class': 'sql-sink',
      topics: topic,
      'connection.url': server.url,
      'table.name.format': 'copies',
    })
    const count = async () => (await database.run('select from copies')).rows.length
    const offsets = [{ partition: { kafka_topic: topic, kafka_partition: 0 }, offset: { kafka_offset: 0 } }]
    const resets = [
      async () => (await samsa(`group reset connect-copy --topic ${topic} --to-earliest --execute`)).code === 0,
      // This is the stored progress after a crash.
      () =>
        database
          .run('update samsa_connect_offsets set from_offset = 0')
          .then(async () => (await ask('PATCH', '/connectors/copy/offsets', { offsets })).status === 200),
    ]
    for (const [index, reset] of resets.entries()) {
      await until('the record is written', async () => (await count()) > index)
      await ask('PUT', '/connectors/copy/stop')
      await until('the offset is reset', reset)
      await ask('PUT', '/connectors/copy/resume')
    }
    await until('the record is written again', async () => (await count()) > resets.length)
    t.equal(await count(), 3)
  })

  await t.test('"connect snapshot" sends a table again, and "connect dismiss" clears warnings', async (t) => {
    assertMatch(t, await samsa('connect snapshot outbox outbox'), { code: 2, stderr: /Did you mean "public.outbox"/ })
    assertMatch(t, await samsa('connect snapshot copy public.outbox'), { code: 2, stderr: /does not capture tables/ })
    for (const flag of ['--dry-run', '--json'])
      t.equal((await samsa(`connect snapshot outbox public.outbox ${flag}`)).code, 0)
    await valuesOf(cluster.bootstrap, topic, 2)
    await database.run('truncate outbox')
    await until('the warning', async () => (await status()).includes('was truncated'))
    t.equal((await samsa('connect dismiss outbox')).stdout, 'Dismissed the warnings of outbox.\n')
    await until('the warning is gone', async () => !(await status()).includes('was truncated'))
    t.equal((await valuesOf(cluster.bootstrap, topic, 2)).length, 2)
  })
})
