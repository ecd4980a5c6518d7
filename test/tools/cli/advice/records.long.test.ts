/** Runs the suggested commands that discard records, offsets or transactions, and checks that nothing else is lost. */
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t from 'tap'
import { diagnoseGroup } from '../../../../lib/client/explain/diagnose-group.ts'
import type { GroupEvidence } from '../../../../lib/client/explain/group-evidence.ts'
import { Admin, Producer } from '../../../../lib/client/index.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { recording } from '../../../client/explain/recordings.ts'
import { batchOf } from '../../../node/broker/batches.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { program, samsa } from '../../../support/node-process.ts'
import { range } from '../../../support/range.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { userWith } from './user.ts'

const [cluster, other] = await Promise.all([
  createCluster({ set: { 'transaction.partition.verification.enable': false } }),
  createCluster(),
])
const client = { bootstrapServers: cluster.bootstrap }
const admin = new Admin(client)
t.teardown(() => admin.close().then(() => Promise.all([cluster.stop(), other.stop()])))
const { cwd, run, output, follow } = await userWith(t, { SAMSA_BOOTSTRAP: other.bootstrap })
const patient = '--timeout 120'
const here = `--bootstrap ${cluster.bootstrap} ${patient}`
const lines = (values: readonly unknown[]): string => `${values.join('\n')}\n`
const records = (topic: string): Promise<string> => output(`consume ${topic} --exit-at-end ${here}`)
const offsets = async (group: string): Promise<string[]> =>
  (await admin.listGroupOffsets(group))
    .map(({ topic, partition, nextOffset }) => `${topic}/${partition} ${nextOffset}`)
    .sort()
const remedies = (evidence: GroupEvidence): string =>
  lines(diagnoseGroup(evidence).findings.flatMap((finding) => finding.remedies.map(({ command }) => command)))

async function fill(topic: string, values: readonly unknown[], partitions = 1): Promise<void> {
  await admin.createTopic(topic, { partitions })
  await output(`produce ${topic} --partition 0 ${here}`, lines(values))
}

t.test('"stream skip" skips one record, and "stream reset" deletes only the state', async (t) => {
  await fill('orders', [...range(900), '{broken', ...range(100)])
  await admin.createTopic('counts', { partitions: 1 })
  const write = (window: string) =>
    writeFile(
      join(cwd, 'count.cjs'),
      `const { json, program } = require(${JSON.stringify(resolve('bin/runtime/streams.cjs'))})
      module.exports = program('count')
      module.exports.stream('orders', json()).keyBy('all', () => '')${window}.count().to('counts', json())`,
    )
  const start = ['stream', 'run', 'count.cjs', ...here.split(' ')]
  await write('')
  await follow((await samsa(start, { cwd })).stderr, 'stream skip', patient)
  const running = await startChild(process.execPath, [program, ...start], {
    cwd,
  })
  t.teardown(() => void running.process.kill('SIGKILL'))
  await output(`consume counts -n 1000 ${here}`)
  running.process.kill('SIGTERM')
  await running.ended
  const expected = lines(range(1000).map((n) => n + 1))
  t.equal(await records('counts'), expected)
  assertMatch(t, running.stderr(), /1 record skipped \(offset 900 of orders\/0\)/)
  for (const [place, code] of [
    ['0 --offset 5', 6],
    ['0 --offset 5000', 5],
    ['7 --offset 5', 5],
  ] as const)
    t.equal((await run(`stream skip count --topic orders --partition ${place} --dry-run ${here}`)).code, code, place)

  await fill('count-of-another-program-changelog', ['kept'])
  await write(".window({ every: '1m' })")
  await follow((await samsa(start, { cwd })).stderr, 'stream reset', `count.cjs --execute ${here}`)
  t.strictSame((await admin.listTopics()).sort(), ['count-of-another-program-changelog', 'counts', 'orders'])
  t.equal(await records('counts'), expected)
})

t.test('the remedies of "explain group" change only the offset that they name', async (t) => {
  const poison = recording('kafka-poison-pill')
  await fill('crash-poison', range(30), 2)
  const at = (topic: string, partition: number, nextOffset: number) => ({ topic, partition, nextOffset })
  await admin.alterGroupOffsets('crash-poison', [at('crash-poison', 0, 20), at('crash-poison', 1, 0)])
  await follow(remedies({ ...poison, isStreamProgram: true }), 'stream skip', here)
  t.strictSame(
    await offsets('crash-poison'),
    ['crash-poison/0 20', 'crash-poison/1 0'],
    'a program moves its own offsets',
  )
  await follow(remedies(poison), 'group reset', here)
  t.strictSame(await offsets('crash-poison'), ['crash-poison/0 21', 'crash-poison/1 0'])

  await fill('ok-moved.old', range(3))
  await admin.alterGroupOffsets('ok-moved', [at('ok-moved.old', 0, 1), at('crash-poison', 0, 7)])
  await follow(remedies(recording('kafka-moved-to-new-topic')), 'group delete-offsets', here)
  t.strictSame([await offsets('ok-moved'), await records('ok-moved.old')], [['crash-poison/0 7'], lines(range(3))])

  await admin.alterGroupOffsets('behind', [at('crash-poison', 0, 2), at('ok-moved.old', 0, 2)])
  await admin.deleteRecords(at('crash-poison', 0, 10))
  await follow(await output(`explain group behind ${here}`), 'group reset', patient)
  t.strictSame(await offsets('behind'), ['crash-poison/0 10', 'ok-moved.old/0 2'])
})

t.test('"transaction abort" aborts only the transaction that blocks', async (t) => {
  await fill('bills', ['committed'])
  const options = { ...client, transactionTimeoutMs: 900_000 }
  // Without quotes, a shell would turn the first id into the second.
  await using stuck = new Producer({ ...options, transactionalId: 'pay #1' })
  await using healthy = new Producer({ ...options, transactionalId: 'pay' })
  const [blocking, innocent] = [await stuck.beginTransaction(), await healthy.beginTransaction()]
  await blocking.send('bills', { value: 'aborted' })
  const explained = await until(
    'the transaction is reported',
    async () => /.*transaction abort.*/.exec((await run(`explain bills ${here}`)).text)?.[0],
    120_000,
  )
  await innocent.send('bills', { value: 'innocent' })
  await follow(explained, 'transaction abort', patient)

  const wire = await Wire.open(Number(cluster.bootstrap.split(':').at(-1)))
  const hanging = batchOf(1, { producerId: 77_777, producerEpoch: 0, baseSequence: 0, transactional: true })
  const topicData = [{ name: 'bills', partitionData: [{ index: 0, records: hanging }] }]
  await wire.request(produce, 9, { transactionalId: 'unknown', acks: -1, timeoutMs: 60_000, topicData })
  wire.socket.destroy()
  await follow((await run(`transaction list ${here}`)).text, 'transaction abort', patient)
  await innocent.send('bills', { value: 'last' })
  await innocent.commit()
  t.equal(await output(`consume bills -n 3 ${here}`), lines(['committed', 'innocent', 'last']))
})

t.test('the configs that allow emptying a compacted topic do not let later rows expire', async (t) => {
  await admin.createTopic('rows', { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  await output(`produce rows --key a ${here}`, 'row\n')
  await follow((await run(`topic empty rows ${here}`)).text, 'config set', patient)
  const retention = async () =>
    (await admin.describeConfigs({ type: 'topic', name: 'rows' }))
      .filter(({ name }) => name.startsWith('retention.'))
      .map(({ value }) => value)
  await output(`topic empty rows ${here}`)
  t.strictSame([await records('rows'), await retention()], ['', ['-1', '-1']])
})
