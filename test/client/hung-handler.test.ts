/** Members whose application works too long leave their group, and come back with it, with both protocols. */
import t from 'tap'
import type { GroupConsumer } from '../../lib/client/consumer/group-consumer.ts'
import { assertRejects } from '../support/assertions.ts'
import { namesOf, World } from './group-world.ts'

for (const protocol of ['consumer', 'classic'] as const) {
  t.test(`${protocol}: a handler that hangs loses its partitions, until it comes back`, async (t) => {
    const world = new World(protocol, 4)
    const told: string[] = []
    let release: (() => void) | undefined
    let mustHang = false
    const stuck: GroupConsumer = world.member(
      {
        maxPollIntervalMs: 5000,
        onAssigned: (each) => void told.push(`+${each.length}`),
        onRevoked: (each) => void told.push(`-${each.length}`),
        onLost: (each) => void told.push(`lost ${each.length}`),
      },
      async () => {
        if (mustHang) await new Promise<void>((resolve) => (release = resolve))
      },
    )
    await world.until('it has all', () => namesOf(stuck).length === 4)
    const other = world.member({ maxPollIntervalMs: 5000 })
    await world.until('they share', () => namesOf(stuck).length === 2 && namesOf(other).length === 2)
    world.write(40)
    await world.until('all is read and committed', () => world.totalCommitted === 40)
    const { clock } = world.fake
    await new Promise<void>((resolve) => void clock.after(20_000, resolve))
    t.equal(namesOf(stuck).length, 2, 'a member that waits for records stays')

    mustHang = true
    told.splice(0)
    world.write(40)
    await world.until('it hangs', () => release !== undefined)
    const hungAt = clock.monotonic()
    await world.until('the other has all', () => namesOf(other).length === 4)
    await world.until('and reads all', () => world.totalCommitted === 80)
    t.ok(clock.monotonic() - hungAt < 15_000, `after ${clock.monotonic() - hungAt} ms`)
    t.strictSame(told, ['lost 2'])
    t.equal(
      world.troubles.filter(({ message }) => message.includes('the limit that maxPollIntervalMs sets')).length,
      1,
      'it says why',
    )
    await assertRejects(t, stuck.commit(), /what is still in work here cannot be committed/, 'a late commit is refused')
    t.equal(world.totalCommitted, 80)

    mustHang = false
    release?.()
    await world.until('they share again', () => namesOf(stuck).length === 2 && namesOf(other).length === 2)
    world.write(40)
    await world.until('all is read and committed', () => world.totalCommitted === 120)
    await stuck.commit()
    await Promise.all([stuck.close(), other.close()])
    t.equal(world.missing, 0)
    world.end()
  })

  t.test(`${protocol}: what was processed before the hanging record is committed first`, async (t) => {
    const world = new World(protocol, 1)
    let release: (() => void) | undefined
    const stuck = world.member({ maxPollIntervalMs: 5000, autoCommitMs: undefined }, async () => {
      if (world.read.length === 3) await new Promise<void>((resolve) => (release = resolve))
    })
    await world.until('it has it', () => namesOf(stuck).length === 1)
    for (let at = 1; at <= 3; at++) {
      world.write(1)
      await world.until('it is read', () => world.read.length === at)
    }
    await world.until('it has left', () => namesOf(stuck).length === 0)
    t.equal(world.totalCommitted, 2)
    await stuck.close()
    release?.()
    world.end()
  })
}

t.test('a callback that fails when partitions are lost ends the consumer, not the process', async (t) => {
  const world = new World('consumer', 1)
  let release: (() => void) | undefined
  const stuck = world.member(
    { maxPollIntervalMs: 5000, onLost: () => Promise.reject(new Error('no way')) },
    () => new Promise<void>((resolve) => (release = resolve)),
  )
  world.write(1)
  await world.until('it hangs', () => release !== undefined)
  await world.until('it has left', () => namesOf(stuck).length === 0)
  release?.()
  await assertRejects(t, stuck.next(), /no way/)
  await stuck.close()
  world.end()
})
