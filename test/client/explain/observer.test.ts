/** Tests on an in-process cluster that the evidence for `samsa explain group` matches what the clients did. */
import t from 'tap'
import { keepingRecords } from '../../support/retention.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { GroupObserver } from '../../../lib/client/explain/group-observer.ts'
import { Admin, Consumer, Producer } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'

const cluster = await createCluster({
  set: keepingRecords(),
  topics: { wide: { partitions: 120 }, input: {}, pair: { partitions: 2 } },
})
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers })
const connection = openCluster({ bootstrapServers, clientId: 'worker' })
t.teardown(async () => {
  connection.close()
  await Promise.all([admin.close(), producer.close()])
  await cluster.stop()
})

const observer = (groupId: string) => new GroupObserver(connection, groupId, 60_000)

t.test('finds the next record of every partition, even in batches that exceed the fetch size', async (t) => {
  const numbers = range(120)
  const valueOf = (partition: number): string => 'x'.repeat(partition % 40 === 7 ? 200_000 : 1)
  await producer.send(
    'wide',
    numbers.map((partition) => ({ partition, value: valueOf(partition), timestamp: 1000 + partition })),
  )
  await admin.alterGroupOffsets(
    'wide',
    numbers.map((partition) => ({ topic: 'wide', partition, nextOffset: partition === 3 ? 1 : 0 })),
  )
  const { partitions } = await observer('wide').snapshot()
  t.strictSame(
    partitions.map(({ unread }) => unread?.timestamp),
    numbers.map((partition) => (partition === 3 ? undefined : 1000 + partition)),
  )
})

t.test('counts a transactional commit only once its transaction has committed', async (t) => {
  await producer.send(
    'input',
    ['a', 'b', 'c'].map((value) => ({ value })),
  )
  const consumer = new Consumer({
    bootstrapServers,
    groupId: 'copier',
    topics: ['input'],
    autoOffsetReset: 'earliest',
    autoCommit: false,
  })
  const copier = new Producer({ bootstrapServers, transactionalId: 'copier' })
  t.teardown(() => Promise.all([consumer.close(), copier.close()]))
  const watcher = observer('copier')
  const seen = async () => {
    const { partitions, history } = await watcher.snapshot()
    return {
      commits: partitions[0]?.commits.map(({ offset }) => offset),
      aborts: history?.aborts.length,
      pending: history?.pendingCommits.length,
    }
  }
  for await (const record of consumer) {
    const transaction = await copier.beginTransaction()
    await transaction.sendOffsets(record, consumer.groupMetadata)
    if (record.offset === 0) await transaction.commit()
    else if (record.offset === 1) await transaction.abort()
    else {
      t.strictSame(await seen(), { commits: [1], aborts: 1, pending: 1 })
      await transaction.commit()
      await until('the marker is written', async () => (await seen()).pending === 0)
      t.strictSame(await seen(), { commits: [1, 3], aborts: 1, pending: 0 })
      break
    }
  }
})

t.test(
  'reports the fetch positions of a member, but not those of the observer, although both have the same client id',
  async (t) => {
    await producer.send(
      'pair',
      [0, 0, 1].map((partition) => ({ partition, value: 'x' })),
    )
    const consumer = new Consumer({
      bootstrapServers,
      clientId: 'worker',
      groupId: 'pair',
      topics: ['pair'],
      autoOffsetReset: 'earliest',
      autoCommit: false,
    })
    const reading = consumer.forEach(() => undefined)
    t.teardown(() => Promise.all([consumer.close(), reading]))
    await until('the group exists', async () => (await admin.listGroups()).some(({ groupId }) => groupId === 'pair'))
    const positions = async () =>
      ((await observer('pair').snapshot()).clients?.fetches ?? [])
        .flatMap((fetch) => fetch.positions)
        .filter(({ topic }) => topic === 'pair')
    await until(
      'all records are fetched',
      async () => (await positions()).filter(({ latestOffset }) => latestOffset > 0).length === 2,
    )
    assertMatch(
      t,
      (await positions()).toSorted((a, b) => a.partition - b.partition),
      [
        { partition: 0, offset: 0, latestOffset: 2, rewinds: 0 },
        { partition: 1, offset: 0, latestOffset: 1, rewinds: 0 },
      ],
    )
  },
)
