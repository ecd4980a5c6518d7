/** Tests that a follower catches up without waiting for a fetch to expire, and at a bounded cost. */
import t from 'tap'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { type ModelReplica, ReplicaWorld } from './replication-world.ts'

function cluster(t, partitions: number) {
  const world = new ReplicaWorld([1, 2])
  t.teardown(() => world.close())
  world.hasLinks = true
  world.configure({}, [1, 2], { maxWaitMs: 10_000 })
  const [leaders, followers] = [1, 2].map((id) => Array.from({ length: partitions }, (_, at) => world.replica(id, at)))
  for (const leader of leaders) leader.lead()
  const follow = (): void => followers.forEach((follower) => follower.follow(1))
  const uncommitted = (): number => leaders.filter(({ highWatermark, log }) => highWatermark < log.length).length
  return { world, leaders, followers, follow, uncommitted }
}

const nextBatch = ({ log }: ModelReplica, bytes: number): Buffer =>
  tinyBatch({ base: log.length, epoch: 1, payload: Buffer.alloc(bytes) })
const write = (leader: ModelReplica, bytes: number): void => leader.append(nextBatch(leader, bytes))

t.test('disk reads at positions that the follower has since passed do not block later reads', async (t) => {
  const { world, leaders, followers, follow, uncommitted } = cluster(t, 8)
  for (const leader of leaders) write(Object.assign(leader, { cachedFrom: Infinity }), 900_000)
  follow()
  await world.clock.until('the read budget is used up', () => leaders[3].reads > 0)
  // These records arrive as if the previous session had pushed them.
  for (const [at, follower] of followers.slice(0, 4).entries()) {
    follower.log.push(...leaders[at].log)
    follower.store()
  }
  await world.clock.pass(100)
  t.equal(uncommitted(), 0)
})

t.test('partitions that do not fit into a round of pushes are sent without another fetch', async (t) => {
  const { world, leaders, followers, follow, uncommitted } = cluster(t, 12)
  for (const leader of leaders) write(leader, 500_000)
  follow()
  // The follower already knows the offsets, so no response is needed for them.
  for (const follower of followers) follower.leaderHighWatermark = 0
  await world.clock.pass(100)
  t.equal(uncommitted(), 0)
})

t.test('the work of catching up from disk is linear in the number of partitions', async (t) => {
  const { world, leaders, follow, uncommitted } = cluster(t, 200)
  let lookups = 0
  for (const leader of leaders) write(Object.assign(leader, { readCached: () => void lookups++ }), 10)
  follow()
  await world.clock.until('all records are committed', () => uncommitted() === 0)
  t.equal(lookups, 2 * leaders.length)
})

t.test('many partitions with a small lag are read from disk at the same time', async (t) => {
  const { world, leaders, follow } = cluster(t, 400)
  let reads = 0
  const read = () => (reads++, new Promise(() => {}))
  for (const leader of leaders)
    write(Object.assign(leader, { cachedFrom: Infinity, maxBytesFrom: () => 100, read }), 10)
  follow()
  await world.clock.pass(100)
  t.equal(reads, 254, 'a budget of 4 MB has room for this many reads of 16 KB')
})

t.test('fetched records that are stored during a stream no longer count against the limit', async (t) => {
  const { world, leaders, followers, follow, uncommitted } = cluster(t, 2)
  const [first, second] = followers
  first.holdStore = second.holdStore = true
  for (let i = 0; i < 8; i++) write(leaders[0], 1_000_000)
  follow()
  await world.clock.pass(100)
  first.store()
  await world.clock.pass(10)
  second.acceptsPushes = false
  for (let i = 0; i < 6; i++) write(leaders[1], 1_000_000)
  await world.clock.pass(100)
  t.strictSame([second.log.length, uncommitted()], [6, 1])
})

t.test('small batches that wait for a follower do not keep their large requests in memory', async (t) => {
  const { world, leaders, followers, follow } = cluster(t, 1)
  follow()
  await world.clock.pass(50)
  const link = world.link(1, 2)
  link.isBlocked = true
  const sends = t.capture(link, 'sendFrames', link.sendFrames)
  for (let i = 0; i < 20; i++) {
    const request = Buffer.alloc(1 << 20)
    leaders[0].append(request.subarray(0, nextBatch(leaders[0], 5000).copy(request)))
    await world.clock.pass(1)
  }
  const pieces = sends().flatMap(({ args }) => args[0])
  t.equal(pieces.filter(({ buffer }) => buffer.byteLength >= 1 << 20).length, 1, 'only the write in progress')
  link.unblock()
  await world.clock.pass(10)
  t.ok(Buffer.concat(followers[0].log).equals(Buffer.concat(leaders[0].log)))
})

t.test('a throttle also limits records that are read from disk', async (t) => {
  const { world, leaders, followers, follow } = cluster(t, 3)
  world.configure({ 'leader.replication.throttled.replicas': '*' }, [1], { leaderRate: 100_000 })
  for (const leader of leaders)
    for (let i = 0; i < 50; i++) write(Object.assign(leader, { cachedFrom: Infinity }), 10_000)
  follow()
  await world.clock.pass(3000)
  const counts = followers.map(({ log }) => log.length)
  const total = counts.reduce((sum, count) => sum + count)
  t.ok(total >= 38 && total <= 42, `a burst of one second, and three seconds at the rate: ${total} batches`)
  t.ok(Math.min(...counts) >= 5, `the partitions take turns: ${counts.join(', ')}`)
})
