/** Tests with both protocols that a member leaves its group after a poll timeout, and rejoins at the next poll. */
import t from 'tap'
import type { GroupConsumer } from '../../lib/client/consumer/group-consumer.ts'
import { assertRejects } from '../support/assertions.ts'
import { assignedPartitions, World } from './group-world.ts'

for (const protocol of ['consumer', 'classic'] as const) {
  t.test(`${protocol}: a member with a hung handler loses its partitions, and rejoins when it returns`, async (t) => {
    const world = new World(protocol, 4)
    const events: string[] = []
    let release: (() => void) | undefined
    let mustHang = false
    const stuck: GroupConsumer = world.member(
      {
        maxPollIntervalMs: 5000,
        onAssigned: (partitions) => void events.push(`+${partitions.length}`),
        onRevoked: (partitions) => void events.push(`-${partitions.length}`),
        onLost: (partitions) => void events.push(`lost ${partitions.length}`),
      },
      async () => {
        if (mustHang) await new Promise<void>((resolve) => (release = resolve))
      },
    )
    await world.until('the member has all partitions', () => assignedPartitions(stuck).length === 4)
    const other = world.member({ maxPollIntervalMs: 5000 })
    await world.until(
      'both members have partitions',
      () => assignedPartitions(stuck).length === 2 && assignedPartitions(other).length === 2,
    )
    world.write(40)
    await world.until('all records are consumed and committed', () => world.totalCommitted === 40)
    const { clock } = world.fake
    await new Promise<void>((resolve) => void clock.after(20_000, resolve))
    t.equal(assignedPartitions(stuck).length, 2, 'a member that waits for records stays')

    mustHang = true
    events.splice(0)
    world.write(40)
    await world.until('the handler hangs', () => release !== undefined)
    const hungAt = clock.monotonic()
    await world.until('the other member has all partitions', () => assignedPartitions(other).length === 4)
    await world.until('the other member consumes all records', () => world.totalCommitted === 80)
    t.ok(clock.monotonic() - hungAt < 15_000, `after ${clock.monotonic() - hungAt} ms`)
    t.strictSame(events, ['lost 2'])
    t.equal(
      world.errors.filter(({ message }) => message.includes('ms (maxPollIntervalMs)')).length,
      1,
      'the reason is reported once',
    )
    await assertRejects(
      t,
      stuck.commit(),
      /records that are still in flight cannot be committed/,
      'a late commit is rejected',
    )
    t.equal(world.totalCommitted, 80)

    mustHang = false
    release?.()
    await world.until(
      'both members have partitions again',
      () => assignedPartitions(stuck).length === 2 && assignedPartitions(other).length === 2,
    )
    world.write(40)
    await world.until('all records are consumed and committed', () => world.totalCommitted === 120)
    await stuck.commit()
    await Promise.all([stuck.close(), other.close()])
    t.equal(world.missing, 0)
    world.end()
  })

  t.test(`${protocol}: records processed before a handler hangs are committed before the member leaves`, async (t) => {
    const world = new World(protocol, 1)
    let release: (() => void) | undefined
    const stuck = world.member({ maxPollIntervalMs: 5000, autoCommitMs: undefined }, async () => {
      if (world.read.length === 3) await new Promise<void>((resolve) => (release = resolve))
    })
    await world.until('the member has the partition', () => assignedPartitions(stuck).length === 1)
    for (let count = 1; count <= 3; count++) {
      world.write(1)
      await world.until('the records are consumed', () => world.read.length === count)
    }
    await world.until('the member has left the group', () => assignedPartitions(stuck).length === 0)
    t.equal(world.totalCommitted, 2)
    await stuck.close()
    release?.()
    world.end()
  })
}

t.test('an onLost callback that throws fails the consumer without crashing the process', async (t) => {
  const world = new World('consumer', 1)
  let release: (() => void) | undefined
  const stuck = world.member(
    { maxPollIntervalMs: 5000, onLost: () => Promise.reject(new Error('no way')) },
    () => new Promise<void>((resolve) => (release = resolve)),
  )
  world.write(1)
  await world.until('the handler hangs', () => release !== undefined)
  await world.until('the member has left the group', () => assignedPartitions(stuck).length === 0)
  release?.()
  await assertRejects(t, stuck.next(), /no way/)
  await stuck.close()
  world.end()
})
