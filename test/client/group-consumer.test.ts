/**
 * Tests group consumers with the real coordinator in virtual time. Every record is consumed and committed offsets never
 * decrease, even when coordinators move and members die.
 */
import t from 'tap'
import type { Cluster } from '../../lib/client/cluster.ts'
import { GroupConsumer } from '../../lib/client/consumer/group-consumer.ts'
import { apis } from '../../lib/protocol/apis.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { listOffsets } from '../../lib/protocol/schemas/02-list-offsets.ts'
import { offsetCommit } from '../../lib/protocol/schemas/08-offset-commit.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { assertRejects } from '../support/assertions.ts'
import { chooseSeed, seeded } from '../support/seed.ts'
import { assignedPartitions, World } from './group-world.ts'

for (const protocol of ['consumer', 'classic'] as const) {
  t.test(`${protocol}: no record is lost or duplicated when members join and leave gracefully`, async (t) => {
    const world = new World(protocol, 6)
    world.write(60)
    const events: string[] = []
    const one = world.member({
      onAssigned: (partitions) => void events.push(`+${partitions.length}`),
      onRevoked: (partitions) => void events.push(`-${partitions.length}`),
    })
    await world.until(
      'the first member has all partitions',
      () => assignedPartitions(one).length === 6 && world.missing === 0,
    )
    const two = world.member()
    await world.until(
      'both members have partitions',
      () => assignedPartitions(one).length === 3 && assignedPartitions(two).length === 3,
    )
    t.strictSame([...assignedPartitions(one), ...assignedPartitions(two)].sort(), [0, 1, 2, 3, 4, 5])
    t.strictSame(
      events,
      protocol === 'consumer' ? ['+6', '-3'] : ['+6', '-6', '+3'],
      'the consumer protocol revokes only partitions that move',
    )
    world.write(60)
    await world.until('all records are consumed', () => world.missing === 0)
    await one.close()
    t.equal(await one.next(), undefined)
    await world.until('the second member has all partitions', () => assignedPartitions(two).length === 6)
    world.write(60)
    await world.until('all records are consumed', () => world.missing === 0)
    await two.close()
    t.equal(world.read.length, 180, 'each record is consumed once')
    t.equal(world.totalCommitted, 180)
    t.strictSame(
      world.errors.filter((error) => !/REBALANCE_IN_PROGRESS/.test(String(error))),
      [],
    )
    world.end()
  })

  t.test(`${protocol}: a member leaves the group even if its revocation callback fails`, async (t) => {
    const world = new World(protocol, 2)
    const one = world.member({ onRevoked: () => Promise.reject(new Error('not saved')) })
    await world.until('the first member has all partitions', () => assignedPartitions(one).length === 2)
    await assertRejects(t, one.close(), { message: 'not saved' })
    const two = world.member()
    await world.until(
      'the second member has all partitions before the first session expires',
      () => assignedPartitions(two).length === 2,
      20,
    )
    await two.close()
    world.end()
  })

  t.test(
    `${protocol}: a dead member is replaced after its session expires, and a coordinator move loses nothing`,
    async (t) => {
      const world = new World(protocol, 4)
      const dying = world.client()
      const consumer = new GroupConsumer(dying, { groupId: 'g', topics: ['t'], protocol, offsetReset: 'earliest' })
      await world.until('the member has all partitions', () => assignedPartitions(consumer).length === 4)
      dying.close()
      const left = world.member()
      world.write(40)
      await world.until('the other member consumes the records', () => world.missing === 0)
      world.groups.move(0)
      world.write(40)
      await world.until('reading needs no coordinator', () => world.missing === 0, 5)
      const before = world.totalCommitted
      world.groups.move(2)
      await world.until('commits reach the new coordinator', () => world.totalCommitted === 80, 5)
      t.ok(before < 80)
      t.strictSame(assignedPartitions(left), [0, 1, 2, 3], 'the member has joined at the new coordinator')
      await left.close()
      t.equal(new Set(world.read).size, 80)
      world.end()
    },
  )
}

t.test('classic: a topic that is created after the member has joined is assigned promptly', async (t) => {
  const world = new World('classic', 1)
  const member = world.member({ topics: ['t', 'later'] })
  await world.until('it has the first topic', () => member.assignment.length === 1)
  await world.until('the missing topic is reported', () =>
    world.errors.some(({ message }) => message.includes('"later"')),
  )
  world.fake.addTopic('later', 2)
  await world.until('the member has both topics', () => member.assignment.length === 3, 10)
  t.strictSame(member.assignment.map(({ topic }) => topic).sort(), ['later', 'later', 't'])
  await member.close()
  world.end()
})

for (const protocol of ['consumer', 'classic'] as const)
  t.test(
    `${protocol}: an offset from a deleted topic is not committed for a recreated topic of the same name`,
    async (t) => {
      const world = new World(protocol, 1)
      const old = world.member({ autoCommitMs: 1_000_000 })
      world.write(10)
      await world.until('all records are consumed', () => world.missing === 0)
      world.fake.topicIds.set('t', 'UUUUUUUUUUUUUUUUUUUUUA')
      world.fake.topics.get('t')?.[0]?.batches.splice(0)
      await old.commit()
      t.strictSame(world.groups.commits, [])
      await old.close()
      world.write(20)
      const next = world.member()
      await world.until('all of the new topic is read', () => world.missing === 0)
      await next.close()
      world.end()
    },
  )

t.test('offsets are committed by topic name if the broker does not support topic ids', async (t) => {
  const world = new World('classic', 2)
  world.fake.intercept(apiVersions, () => ({
    errorCode: 0,
    apiKeys: apis.map(({ key, versions }) => ({
      apiKey: key,
      minVersion: versions.min,
      maxVersion: key === offsetCommit.key ? 9 : versions.max,
    })),
  }))
  const versions = new Set<number>()
  const commit = world.fake.intercepts.get(offsetCommit.key)
  world.fake.intercepts.set(offsetCommit.key, (request, broker, version) => {
    versions.add(version)
    return commit?.(request, broker, version)
  })
  const member = world.member()
  world.write(10)
  await world.until('all records are consumed and committed', () => world.totalCommitted === 10)
  await member.close()
  t.strictSame([...versions], [9])
  world.end()
})

t.test('a partition is revoked only after its records are processed and committed', async (t) => {
  const world = new World('consumer', 2)
  // This partition will move: the first member keeps the first partitions.
  world.fake.topics
    .get('t')?.[1]
    ?.batches.push(buildBatch([{ value: Buffer.from('x'), timestamp: 1 }], { baseOffset: 0 }))
  let release: () => void = () => undefined
  const slow = world.member({ autoCommitMs: undefined }, () => new Promise<void>((resolve) => (release = resolve)))
  await world.until('the first record is being processed', () => world.read.length === 1)
  const two = world.member()
  await new Promise<void>((resolve) => void world.fake.clock.after(8000, resolve))
  t.strictSame([assignedPartitions(slow), assignedPartitions(two)], [[0, 1], []], 'nothing is revoked yet')
  t.equal(world.committed().get('t/1'), undefined)
  release()
  await world.until('the second member has one', () => assignedPartitions(two).length === 1)
  t.strictSame([assignedPartitions(slow), assignedPartitions(two)], [[0], [1]])
  t.equal(world.committed().get('t/1'), 1)
  await Promise.all([slow.close(), two.close()])
  t.strictSame(world.read, ['x'], 'each record is consumed once')
  world.end()
})

t.test('only processed records are committed, even in the middle of a fetched batch', async (t) => {
  const world = new World('consumer', 1)
  const log = world.fake.topics.get('t')?.[0]
  log?.batches.push(
    buildBatch(
      Array.from({ length: 10 }, (_, index) => ({ value: Buffer.from(String(index)), timestamp: 1 })),
      { baseOffset: 0 },
    ),
  )
  const open = () =>
    new GroupConsumer(world.client(), { groupId: 'g', topics: ['t'], offsetReset: 'earliest', autoCommitMs: undefined })
  const first = open()
  t.equal((await first.next())?.records.length, 10)
  first.markProcessed('t', 0, 4)
  await first.close()
  t.strictSame([...world.committed()], [['t/0', 4]])
  const second = open()
  t.strictSame(
    (await second.next())?.records.map(({ offset }) => offset),
    [4, 5, 6, 7, 8, 9],
  )
  await second.close()
  t.strictSame([...world.committed()], [['t/0', 4]], 'the last chunk is not processed')
  if (log !== undefined) log.startOffset = 7
  log?.batches.splice(0)
  log?.batches.push(buildBatch([{ value: Buffer.from('7'), timestamp: 1 }], { baseOffset: 7 }))
  const third = open()
  t.strictSame(
    (await third.next())?.records.map(({ offset }) => offset),
    [7],
    'records deleted by retention are skipped',
  )
  await third.close()
  const strict = new GroupConsumer(world.client(), { groupId: 'other', topics: ['t'], offsetReset: 'none' })
  await assertRejects(t, strict.next(), /has no valid offset for partition 0 of "t"/)
  await strict.close()
  world.end()
})

t.test('a seek or pause during an offset reset is not lost', async (t) => {
  const world = new World('consumer', 1)
  const [log] = world.fake.topics.get('t') ?? []
  world.write(20)
  const offsets = async (consumer: GroupConsumer) => (await consumer.next())?.records[0]?.offset
  const consumer = new GroupConsumer(world.client(), { groupId: 'g', topics: ['t'], offsetReset: 'earliest' })
  t.equal(await offsets(consumer), 0)
  log?.batches.splice(0, 5)
  if (log !== undefined) log.startOffset = 5
  const partition = { topic: 't', partition: 0 }
  /** Seeks to a deleted offset, and calls `run` while the consumer is still looking up the log start. */
  const duringReset = async (run: () => void): Promise<void> => {
    let isAsked = false
    world.fake.intercept(listOffsets, () => {
      isAsked = true
      return 'close'
    })
    consumer.seek(partition, 1)
    await world.until('the consumer requests the log start offset', () => isAsked)
    run()
    world.fake.intercepts.delete(listOffsets.key)
  }
  await duringReset(() => consumer.seek(partition, 12))
  t.equal(await offsets(consumer), 12)
  await duringReset(() => consumer.pause(partition))
  const next = offsets(consumer)
  let isRead = false
  void next.then(() => (isRead = true))
  await new Promise<void>((resolve) => void world.fake.clock.after(10_000, resolve))
  t.notOk(isRead, 'it is paused')
  consumer.resume(partition)
  t.equal(await next, 5)
  await consumer.close()
  world.end()
})

t.test(
  'every record is consumed and commits never decrease under random membership changes, hangs and coordinator moves',
  async (t) => {
    const seed = chooseSeed()
    const sums = { joined: 0, left: 0, died: 0, moved: 0, hung: 0, records: 0 }
    for (let run = 0; run < 12; run++) {
      const random = seeded(seed + run)
      const world = new World(run % 2 === 0 ? 'consumer' : 'classic', 1 + random.below(6), seed + run)
      const work = async (): Promise<void> => {
        if (random.below(30) > 0) return
        sums.hung++
        await new Promise<void>((resolve) => void world.fake.clock.after(random.below(20_000), resolve))
      }
      const members: { readonly consumer: GroupConsumer; readonly cluster: Cluster }[] = []
      for (let step = 0; step < 25; step++) {
        const what = random.below(6)
        if (what === 0 && members.length < 5) {
          const cluster = world.client()
          members.push({ cluster, consumer: memberOf(world, cluster, work) })
          sums.joined++
        } else if (what === 1 && members.length > 0) {
          void members.splice(random.below(members.length), 1)[0]?.consumer.close()
          sums.left++
        } else if (what === 2 && members.length > 1) {
          members.splice(random.below(members.length), 1)[0]?.cluster.close()
          sums.died++
        } else if (what === 3) {
          world.groups.move(random.below(4))
          sums.moved++
        } else world.write(random.below(20))
        await new Promise<void>((resolve) => void world.fake.clock.after(random.below(4000), resolve))
      }
      world.groups.move(1)
      world.write(5)
      const last = memberOf(world, world.client(), work)
      await world.until(`run ${run}: all is read`, () => world.missing === 0, 400)
      await world.until(`run ${run}: and committed`, () => world.totalCommitted === world.written, 400)
      for (const { consumer } of members) await consumer.close()
      await last.close()
      world.end()
      sums.records += world.written
    }
    t.comment(JSON.stringify(sums))
    t.strictSame(
      Object.entries(sums).filter(([, times]) => times === 0),
      [],
      'all events occurred',
    )
  },
)

function memberOf(world: World, cluster: Cluster, work: () => Promise<void>): GroupConsumer {
  const consumer = new GroupConsumer(cluster, {
    groupId: 'g',
    topics: ['t'],
    protocol: world.protocol,
    offsetReset: 'earliest',
    autoCommitMs: 700,
    sessionTimeoutMs: 10_000,
    maxPollIntervalMs: 5000,
  })
  void (async () => {
    for (let chunk = await consumer.next(); chunk !== undefined; chunk = await consumer.next()) {
      await work()
      world.read.push(...chunk.records.map(({ value }) => String(value)))
    }
  })().catch(() => undefined)
  return consumer
}

t.test('an unchanged position is committed again by each run, and within the shortest retention time', async (t) => {
  const world = new World('consumer', 1)
  const commits = () => world.groups.commits.filter((commit) => commit === 't/0@1').length
  world.write(1)
  const running = world.member({ protocol: 'manual' })
  await world.until('the position is refreshed', () => commits() === 2, 59)
  await running.close()
  const brief = world.member()
  await world.until('the next run has started', () => brief.assignment.length > 0)
  await brief.close()
  t.equal(commits(), 3)
  world.end()
})
