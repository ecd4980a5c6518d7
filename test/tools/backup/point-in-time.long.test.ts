/** Tests `samsa restore --until`, and the selection of a backup by time. */
import kafkajs from 'kafkajs'
import t from 'tap'
import { Producer } from '../../../lib/client/index.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { backUp, compacted, frequentCleanup, newLocation, rangesOf, start } from './support.ts'

const node = await start(t, { set: frequentCleanup })
const { admin, client, producer, values } = node
const time = Date.now() - 600_000
/** Returns records whose values are their timestamps, in milliseconds after `time`. */
const at = (...delays: number[]) => delays.map((ms) => ({ key: 'k', value: String(ms), timestamp: time + ms }))

async function create(...names: string[]) {
  for (const name of names) await admin.createTopic(name, { partitions: 1 })
  return newLocation(t)
}

t.test('each partition ends before its first later record, and groups stay within it', async (t) => {
  const location = await create('plain', 'late')
  await using compressing = new Producer({ ...node.address, compression: 'zstd' })
  await producer.send('plain', at(-9))
  await compressing.send('plain', at(-2, 0, 1, -1))
  await producer.send('plain', at(-5))
  await producer.send('late', at(7))
  await admin.alterGroupOffsets('ahead', [{ topic: 'plain', partition: 0, nextOffset: 6 }])
  await admin.alterGroupOffsets('behind', [{ topic: 'plain', partition: 0, nextOffset: 1 }])
  await backUp(client, location)
  const summary = await node.json(`restore ${location} --until ${new Date(time).toISOString()} --rename *=old-*`)
  t.strictSame([await values('old-plain'), await values('old-late')], [['0=-9', '1=-2', '2=0'], []])
  t.strictSame(await node.records('old-plain'), (await node.records('plain')).slice(0, 3))
  t.strictSame([summary.records, summary.omittedRecords], [3, 4])
  assertMatch(t, summary.warnings, [/at least 1 earlier record/, /group "ahead" has read beyond/])
  const offsetOf = async (group) =>
    (await admin.listGroupOffsets(group)).find(({ topic }) => topic === 'old-plain')?.nextOffset
  t.strictSame(
    [await offsetOf('ahead'), await offsetOf('behind'), (await rangesOf(client, 'old-plain'))[0].to],
    [3, 1, 3],
  )
})

t.test('a transaction that continues after the time is left out in all topics', async (t) => {
  const location = await create('debits', 'credits')
  await using writer = new Producer({ ...node.address, transactionalId: 'bank' })
  for (const [debit, credit] of [
    [-90_000, -80_000],
    [-10, 10],
    [20, 30],
  ])
    await writer.transaction(async (transaction) => {
      await transaction.send('debits', at(debit))
      if (debit === -10) await producer.send('debits', at(-5))
      await transaction.send('credits', at(credit))
    })
  await backUp(client, location)
  const restore = `restore ${location} --topic debits,credits --rename *=old-* --until`
  assertMatch(t, await node.run(`${restore} ${time}`), {
    code: 0,
    out: containing('leaves out 1 earlier record of transactions'),
  })
  const valuesIn = async (topic) => (await node.records(topic)).map(({ value }) => value)
  t.strictSame([await valuesIn('old-debits'), await valuesIn('old-credits')], [['-90000', '-5'], ['-80000']])
})

t.test('a time within several transactions of one producer epoch is rejected', async (t) => {
  const location = await create('session')
  const kafka = new kafkajs.Kafka({ brokers: node.cluster.brokers, logLevel: 0 })
  const writer = kafka.producer({ transactionalId: 'version-1', retry: { initialRetryTime: 10, retries: 50 } })
  await writer.connect()
  t.teardown(() => writer.disconnect())
  for (const messages of [at(-10), at(10)]) {
    const transaction = await writer.transaction()
    await transaction.send({ topic: 'session', messages })
    await transaction.commit()
  }
  await backUp(client, location)
  const restore = `restore ${location} --topic session --rename session=old-session --until`
  assertMatch(t, await node.run(`${restore} ${time}`), {
    code: 6,
    out: containing('does not show where its transactions end'),
  })
  await node.json(`${restore} ${time + 10}`)
  t.strictSame(await values('old-session'), ['0=-10', '2=10'])
})

t.test('a time is rejected if compaction has removed its values, unless an earlier backup has them', async (t) => {
  const [early, late] = [await newLocation(t), await newLocation(t)]
  await admin.createTopic('table', { partitions: 1, configs: compacted })
  await producer.send('table', [
    { key: 'k', value: 'good' },
    { key: 'large', value: 'x'.repeat(5000) },
  ])
  await backUp(client, early)
  const deployedAt = Date.now()
  await producer.send('table', { key: 'k', value: 'bad', timestamp: deployedAt + 1 })
  await until('the good value is compacted away', async () => {
    await producer.send('table', { key: 'filler', value: 'x' })
    return (await values('table'))[0] !== '0=good'
  })
  await backUp(client, late)
  const flags = `--topic table --rename table=old-table --until ${deployedAt}`
  assertMatch(t, await node.run(`restore ${late} ${flags}`), {
    code: 6,
    out: containing('compaction may have replaced values'),
  })
  await backUp(client, early)
  await node.json(`restore ${early} ${flags}`)
  t.strictSame(
    (await node.records('old-table')).map(({ value }) => value.slice(0, 4)),
    ['good', 'xxxx'],
  )
})

t.test('--backup takes the last backup before a time, and --until the first one after it', async (t) => {
  const location = await create('dropped')
  const first = Date.parse((await backUp(client, location)).manifest.time)
  await admin.deleteTopic('dropped')
  const second = Date.parse((await backUp(client, location)).manifest.time)
  const preview = `restore ${location} --topic plain --rename plain=unused --dry-run`
  const chosen = []
  for (const flag of [
    `--backup ${second - 1}`,
    `--backup ${second}`,
    '--backup 0s',
    `--until ${first}`,
    `--until ${first + 1}`,
  ])
    chosen.push((await node.json(`${preview} ${flag}`)).backup)
  t.strictSame(chosen, [1, 2, 2, 1, 2])
  for (const [flag, code, text] of [
    [`--backup ${first - 1}`, 5, 'The oldest backup is from'],
    [`--until ${second + 1}`, 5, 'needs a backup from after that time'],
    [`--backup 1 --until ${second}`, 5, 'because backup 1 is from'],
    ['--backup noon', 2, 'Expected the id of a backup, or a time'],
    [`--until ${first + 1} --topic dropped`, 5, '"--backup 1 --topic dropped" restores its state'],
  ] as const)
    assertMatch(t, await node.run(`${preview} ${flag}`), { code, out: containing(text) })
})
