/** `samsa mirror` in both modes, its status and its cutover, between two clusters that all tests share. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { commitOffsets } from '../../../lib/client/admin/group-offsets.ts'
import { groupPositions, setGroupPositions } from '../../../lib/client/admin/group-positions.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import { Consumer, Producer } from '../../../lib/client/index.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { assertMatch, assertRejects, containing } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { configOf, logOf, openTransaction, plant, startSide } from './clusters.ts'

const source = await startSide(t, { set: { 'log.retention.ms': -1 } })
const target = await startSide(t)
const cwd = await temporaryFolder()
t.teardown(() => removeFolder(cwd))
const route = `--from ${source.bootstrapServers} --to ${target.bootstrapServers}`
const samsa = (line: string, input = '') => runCommand(line.split(' '), { cwd, input, env: { XDG_CONFIG_HOME: cwd } })
const mirror = (topic: string, flags = '') => samsa(`mirror ${route} --topics ${topic} -e ${flags}`.trim())
const mirrorBack = (topic: string) =>
  samsa(`mirror --from ${target.bootstrapServers} --to ${source.bootstrapServers} --topics ${topic} -e`)
const cutover = (topic: string, flags = '--quiet-period 0.01') =>
  samsa(`mirror cutover ${route} --topics ${topic} --yes ${flags}`)
const start = (line: string) => startChild(process.execPath, [program, ...`mirror ${line} ${route}`.split(' ')])
const failure = (code: number, text: string) => ({ code, stderr: containing(text) })
async function status(topic: string) {
  const { code, stdout } = await samsa(`mirror status ${route} --topics ${topic} --json`)
  return { code, ...JSON.parse(stdout) }
}

t.test('keeps offsets across codecs, aborted transactions and a start inside a batch, and goes back', async (t) => {
  await source.send('exact', 'a', 'b', 'c')
  for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    await using producer = new Producer({ bootstrapServers: source.bootstrapServers, compression })
    for (const value of [compression, null]) await producer.send('exact', { key: 'k', value, headers: { h: 'v' } })
  }
  await (await openTransaction(source.client, 'exact', 'aborted')).abort()
  await (await openTransaction(source.client, 'exact', 'committed')).commit()
  await source.admin.deleteRecords({ topic: 'exact', partition: 0, nextOffset: 1 })
  await source.commit('readers', 'exact', 13)
  const queue = { groupId: 'queue', isShare: true }
  await setGroupPositions(source.client, queue, [{ topic: 'exact', partition: 0, offset: 4 }], 60_000)
  const running = await start('--topics exact --keep-offsets')
  await until('the topic is copied', async () => (await status('exact')).lag === 0)
  assertMatch(t, await cutover('exact', '--dry-run'), { code: 0, stdout: containing('compared 11 records') })
  await assertRejects(t, target.send('exact', 'early'), { code: 'POLICY_VIOLATION' })
  assertMatch(t, await mirror('exact'), failure(6, 'Add --keep-offsets'))

  const asking = await start('cutover --topics exact --quiet-period 0.01')
  await until('the cutover asks', () => asking.stderr().includes('the same 11 records'))
  await source.send('exact', 'last')
  await source.admin.deleteRecords({ topic: 'exact', partition: 0, nextOffset: 2 })
  asking.process.stdin.write('yes\n')
  t.equal((await asking.ended).code, 0, asking.stderr())
  assertMatch(t, asking.stdout(), containing('start offsets of share group "queue"'))
  t.strictSame(await logOf(target.client, 'exact'), await logOf(source.client, 'exact'))
  t.strictSame(await target.offsets('readers'), [13])
  assertMatch(t, await groupPositions(target.client, queue, 60_000), [{ offset: 4 }])
  t.equal((await running.ended).code, 0, 'the mirror ends automatically')
  assertMatch(t, await cutover('exact'), { code: 0 }, 'a cutover can be repeated')

  await target.send('exact', 'new', 'newer')
  await target.commit('readers', 'exact', 17)
  assertMatch(t, await status('exact'), { code: 0, topics: [{ state: 'cut-over', lag: 0 }] })
  assertMatch(t, await mirrorBack('exact'), { code: 0, stderr: containing('Copied 2 records') })
  t.strictSame(await source.values('exact'), await target.values('exact'))
  t.strictSame(await source.offsets('readers'), [17])
  assertMatch(t, await status('exact'), { code: 6, problems: [containing('was rolled back')] })
})

t.test('the cutover rejects every difference, except for those that compaction explains', async (t) => {
  const at = (baseOffset: number, change = {}) =>
    buildBatch([{ key: Buffer.from('k'), value: Buffer.from('v'), timestamp: 1, ...change }], { baseOffset })
  const other = Buffer.from('other')
  // The source has one record, at offset 1.
  for (const [name, policy, copy, reason] of [
    ['key', 'delete', [at(1, { key: null })], '1: the records have different keys'],
    ['value', 'delete', [at(1, { value: other })], '1: the records have different values'],
    ['time', 'delete', [at(1, { timestamp: 2 })], '1: the records have different timestamps'],
    ['header', 'delete', [at(1, { headers: [{ key: 'h', value: null }] })], '1: the records have different headers'],
    ['lacking', 'compact', [], '1: the target lacks the record'],
    ['surplus', 'delete', [at(0), at(1)], '0: only the target has the record'],
    ['undeleted', 'compact', [at(0, { key: other }), at(1)], '0: only the target has a record with this key'],
    ['replaced', 'compact', [at(0), at(1)], undefined],
    ['tombstone', 'compact', [at(0, { key: other, value: null }), at(1)], undefined],
  ] as const) {
    await samsa(
      `topic create ${name} -c cleanup.policy=${policy} -c samsa.restoring=test -b ${source.bootstrapServers}`,
    )
    await mirror(name, '--keep-offsets')
    await plant(source.client, name, [at(1)])
    await plant(target.client, name, copy, 2)
    assertMatch(
      t,
      await cutover(name),
      reason ? failure(6, `${name}/0 differs at offset ${reason}`) : { code: 0 },
      name,
    )
    t.equal(Boolean(await configOf(target.client, name, 'samsa.restoring')), reason !== undefined)
  }
})

t.test('the cutover names an open transaction, a member, a producer and a missing confirmation', async (t) => {
  await source.send('busy', 'a')
  await source.commit('busy-readers', 'busy', 1)
  const transaction = await openTransaction(source.client, 'busy', 'b')
  await source.send('busy', 'c')
  assertMatch(t, await cutover('busy'), failure(6, 'a transaction is open in busy/0'))
  assertMatch(t, await status('busy'), { lag: 2, openTransactions: [{ offset: 1 }], groups: [{ state: 'ready' }] })
  assertMatch(
    t,
    await mirror('busy', '--keep-offsets --timeout 3'),
    failure(1, 'last records of busy/0 were not copied'),
  )
  await transaction.commit()
  const member = new Consumer({ bootstrapServers: source.bootstrapServers, groupId: 'busy-readers', topics: ['busy'] })
  await new Promise((resolve) => void member.forEach(resolve))
  assertMatch(t, await cutover('busy'), failure(6, 'group "busy-readers" has members in the source'))
  await member.close()
  let result
  void cutover('busy', '--quiet-period 3600').then((outcome) => (result = outcome))
  await until('the cutover ends', () => source.send('busy', 'more').then(() => result))
  assertMatch(t, result, failure(6, 'a producer still writes to busy/0'))
  assertMatch(t, await samsa(`mirror cutover ${route} --topics busy`), failure(2, 'not confirmed'))
  assertMatch(t, await cutover('busy'), { code: 0 })
})

t.test('both modes report deleted records, recreated topics and existing records', async (t) => {
  for (const [name, flags, recreated, existing] of [
    ['gap-exact', '--keep-offsets', failure(6, 'recreated'), 'already exists in the target'],
    ['gap', '', failure(1, 'recreated'), 'already has records in the target'],
  ] as const) {
    await source.send(name, 'a')
    await mirror(name, flags)
    await source.send(name, 'b', 'c')
    await source.admin.deleteRecords({ topic: name, partition: 0, nextOffset: 3 })
    assertMatch(t, await mirror(name, flags), failure(1, `offsets 1 to 2 of ${name}/0 were deleted`))
    assertMatch(t, await mirrorBack(name), failure(6, flags ? 'has not been cut over' : existing), 'no loop')
    await source.admin.deleteTopic(name)
    await source.admin.createTopic(name)
    assertMatch(t, await mirror(name, flags), recreated)
    await Promise.all([source.send(`own-${name}`, 'a'), target.send(`own-${name}`, 'b')])
    assertMatch(t, await mirror(`own-${name}`, flags), failure(6, existing))
    assertMatch(t, await status(`own-${name}`), { code: 3, lag: null, topics: [{ parked: flags === '' }] })
  }
})

t.test('a renumbering mirror stops at a foreign record, and --append continues without groups', async (t) => {
  await source.send('shared', 'a')
  await source.commit('reader', 'shared', 1)
  const running = await start('--topics shared')
  await until('the topic is copied', async () => (await status('shared')).lag === 0)
  await target.send('shared', 'foreign')
  await source.send('shared', 'b')
  t.equal((await running.ended).code, 6)
  assertMatch(t, running.stderr(), /shared\/0 has a record at offset [12] in the target/)
  t.strictSame(await target.values('shared'), ['a', 'foreign'])
  await source.commit('audit', 'shared', 2)
  assertMatch(t, await mirror('shared', '--append'), { code: 0 })
  t.strictSame([await target.values('shared'), await target.offsets('audit')], [['a', 'foreign', 'b'], []])
})

t.test('a running mirror copies a quiet topic again after it was deleted in the target', async (t) => {
  const recopy = async (topic: string, flags: string): Promise<void> => {
    await source.send(topic, 'a')
    const running = await start(`--topics ${topic} -g ${topic}${flags}`)
    const isCopied = async () => (await target.values(topic).catch(() => [])).length > 0
    await until('the topic is copied', isCopied)
    await target.admin.deleteTopic(topic)
    await until('the topic is copied again', isCopied)
    t.strictSame(await target.values(topic), ['a'], topic)
    running.process.kill('SIGKILL')
  }
  await Promise.all([recopy('again', ''), recopy('again-exact', ' --keep-offsets')])
})

t.test('continues from the positions of earlier versions', async (t) => {
  for (const topic of ['without-id', 'with-id']) {
    await Promise.all([source.send(topic, 'a', 'b', 'c'), target.send(topic, 'a', 'b')])
    const metadata = topic === 'with-id' ? `0,2,0@${(await source.client.topic(topic)).id}` : '0,2,0'
    await commitOffsets(
      new GroupCoordinator(target.client, 'samsa-mirror'),
      [{ topic, partition: 0, offset: 2, metadata }],
      60_000,
    )
    assertMatch(t, await mirror(topic), { code: 0 })
    t.strictSame(await target.values(topic), ['a', 'b', 'c'])
  }
})

t.test('names a group that cannot be copied, and copies the others', async (t) => {
  await source.send('grouped', 'a', 'b')
  for (const group of ['clashing', 'fine']) await source.commit(group, 'grouped', 1)
  await setGroupPositions(
    target.client,
    { groupId: 'clashing', isShare: true },
    [{ topic: 'exact', partition: 0, offset: 4 }],
    60_000,
  )
  assertMatch(t, await mirror('grouped'), failure(1, 'the offsets of group "clashing" were not copied'))
  t.strictSame(await target.offsets('fine'), [1])
  assertMatch(t, await mirror('grouped', '--groups fina'), failure(5, 'Did you mean "fine"?'))
})

t.test('the mirror and a dump keep inherited retention, and weaken a target only on request', async (t) => {
  const throughDump = async (topic: string, flags = '') => {
    await samsa(`dump ${topic} --to ${topic}.dump -b ${source.bootstrapServers}`)
    return samsa(`restore ${topic}.dump -b ${target.bootstrapServers} ${flags}`.trim())
  }
  for (const [path, copy] of Object.entries({ mirror, throughDump })) {
    const [fresh, prepared, table] = ['fresh', 'prepared', 'table'].map((name) => `${name}-${path}`)
    await source.admin.createTopic(fresh)
    assertMatch(t, await copy(fresh), { code: 0, stderr: containing('retention.ms=-1') })
    await samsa(`topic create ${prepared} -c retention.ms=1000 -b ${source.bootstrapServers}`)
    await samsa(`topic create ${table} -c cleanup.policy=compact -b ${source.bootstrapServers}`)
    await Promise.all([prepared, table].map((name) => target.admin.createTopic(name)))
    assertMatch(t, await copy(prepared), { code: 0, stderr: containing("keeps the target's retention.ms") })
    const retention = (topic: string) => configOf(target.client, topic, 'retention.ms')
    t.strictSame([await retention(fresh), await retention(prepared)], ['-1', '604800000'], path)
    await copy(prepared, '-c retention.ms=5000')
    t.equal(await retention(prepared), '5000')
    assertMatch(t, await copy(table), failure(6, 'cleanup.policy=delete in the target, but compact in the source'))
  }
})

t.test('a dump names an open transaction, and its restore sets no offset behind a foreign record', async (t) => {
  await source.send('piped', 'a', 'b')
  await source.commit('pipers', 'piped', 2)
  const transaction = await openTransaction(source.client, 'piped', 'c')
  const dump = await samsa(`dump piped -b ${source.bootstrapServers}`)
  await transaction.abort()
  assertMatch(t, dump, { code: 0, stderr: containing('a transaction is open in piped/0') })
  // The map function runs after the restore has read the end of the target.
  const produce = JSON.stringify([program, 'produce', 'piped', '-b', target.bootstrapServers])
  await writeFile(
    join(cwd, 'intrude.cjs'),
    `module.exports = (record) => {
    if (record.offset === 0) require('node:child_process').spawnSync(process.execPath, ${produce}, { input: 'foreign' })
    return record
  }`,
  )
  assertMatch(
    t,
    await samsa(`restore --map intrude.cjs -b ${target.bootstrapServers}`, dump.stdout),
    failure(6, 'another producer has written to piped/0'),
  )
  t.strictSame(await target.offsets('pipers'), [])
})

t.test('never sends one password to both clusters, and respects a read-only target', async (t) => {
  await writeFile(
    join(cwd, 'plain'),
    'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b\n',
  )
  assertMatch(t, await mirror('exact', '--command-config plain'), failure(2, 'same PLAIN credentials to both clusters'))
  await samsa(`profile create guarded -b ${target.bootstrapServers} --read-only`)
  for (const [command, code] of Object.entries({ run: 4, cutover: 4, status: 0 }))
    assertMatch(
      t,
      await samsa(`mirror ${command} --from ${source.bootstrapServers} --to-profile guarded --topics busy`),
      { code },
    )
})
