/** Tests replication between nodes: message flow, failure handling and message counts. */
import t from 'tap'
import { decodeResponse, encodeRequest } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { numbered, ReplicaWorld, topicName } from './replication-world.ts'

const sameLogs = (world: ReplicaWorld, nodes: readonly number[], partition = 0): boolean => {
  const [first, ...rest] = nodes.map((id) => Buffer.concat(world.replica(id, partition).log))
  return rest.every((log) => first?.equals(log) === true)
}

const ready = (world: ReplicaWorld, partitions: number, followers: readonly number[] = [2, 3]): void => {
  world.configure({})
  for (let p = 0; p < partitions; p++) {
    world.replica(1, p).lead()
    for (const id of followers) world.replica(id, p).follow(1)
  }
}

t.test('followers receive records and the high watermark, and the leader tracks their fetch offsets', async (t) => {
  const world = new ReplicaWorld()
  ready(world, 1)
  const leader = world.replica(1)
  leader.append(numbered(0), numbered(1), numbered(2))
  await world.clock.until('the high watermark', () => leader.highWatermark === 3)
  t.equal(sameLogs(world, [1, 2, 3]), true)
  await world.clock.until(
    'followers know it',
    () => world.replica(2).leaderHighWatermark === 3 && world.replica(3).leaderHighWatermark === 3,
  )
  const before = world.clock.monotonic()
  leader.append(numbered(3))
  await world.clock.until('one more is acknowledged', () => leader.highWatermark === 4)
  t.ok(world.clock.monotonic() - before <= 4, 'one response and the next request, without a wait')
  world.close()
})

t.test('after a slow write, a follower reports its new offset without waiting for its pending fetch', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 1, [2])
  const [leader, follower] = [world.replica(1), world.replica(2)]
  follower.holdStore = true
  leader.append(numbered(0))
  await world.clock.until('the follower has it', () => follower.log.length === 1)
  await world.clock.pass(50)
  t.equal(leader.highWatermark, 0, 'unstored records do not count')
  const before = world.clock.monotonic()
  follower.store()
  await world.clock.until('the high watermark', () => leader.highWatermark === 1)
  t.ok(world.clock.monotonic() - before <= 2, 'despite the pending request')
  world.close()
})

t.test(
  'replicating a batch takes one request and one response per follower, and slow writes do not delay fetching',
  async (t) => {
    const world = new ReplicaWorld()
    ready(world, 1)
    const leader = world.replica(1)
    await world.clock.pass(20)
    const from = world.seen.length
    for (let n = 0; n < 50; n++) {
      leader.append(numbered(n))
      await world.clock.pass(4)
      t.equal(leader.highWatermark, n + 1)
    }
    t.ok(
      world.seen.length - from <= 2 * 2 * 51,
      `${world.seen.length - from} messages for 50 batches and two followers`,
    )
    await world.clock.pass(30)
    t.equal(world.replica(2).leaderHighWatermark, 50, 'the high watermark came without records')
    const later = world.seen.length
    for (const id of [2, 3]) world.replica(id).storeMs = 1
    for (let n = 0; n < 50; n++) {
      leader.append(numbered(n))
      await world.clock.pass(4)
    }
    t.equal(leader.highWatermark, 100)
    t.ok(
      world.seen.length - later <= 2 * 2 * 51,
      `${world.seen.length - later} messages where storing takes a millisecond`,
    )
    for (const id of [2, 3]) world.replica(id).holdStore = true
    for (let n = 0; n < 10; n++) {
      leader.append(numbered(n))
      await world.clock.pass(5)
    }
    t.equal(world.replica(2).log.length, 110)
    t.equal(leader.highWatermark, 100)
    for (const id of [2, 3]) world.replica(id).store()
    await world.clock.until('all is acknowledged', () => leader.highWatermark === 110, 5)
    world.close()
  },
)

t.test('a thousand idle partitions cost only two messages per fetch wait interval', async (t) => {
  const world = new ReplicaWorld()
  ready(world, 1000)
  for (let p = 0; p < 1000; p++) world.replica(1, p).append(numbered(p))
  await world.clock.until('all is replicated', () =>
    Array.from({ length: 1000 }, (_, p) => world.replica(1, p).highWatermark === 1).every(Boolean),
  )
  await world.clock.until('all know it', () =>
    [2, 3].every((id) =>
      Array.from({ length: 1000 }, (_, p) => world.replica(id, p).leaderHighWatermark === 1).every(Boolean),
    ),
  )
  t.ok(world.seen.length < 60, `${world.seen.length} messages until then`)
  const from = world.seen.length
  await world.clock.pass(10_000)
  const idle = world.seen.slice(from)
  t.ok(idle.length <= 2 * 2 * 21, `${idle.length} messages in ten seconds`)
  t.ok(
    idle.every(({ bytes }) => bytes < 30),
    `of ${Math.max(...idle.map(({ bytes }) => bytes))} bytes at most`,
  )
  world.replica(1, 500).append(numbered(1))
  await world.clock.until('one partition', () => world.replica(1, 500).highWatermark === 2)
  t.ok(
    world.seen.slice(from + idle.length).every(({ bytes }) => bytes < 300),
    'only the changed partition is named',
  )
  world.close()
})

t.test('partition changes in one event loop turn are sent in one replica fetch request', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 100, [2])
  await world.clock.pass(20)
  const from = world.seen.length
  for (let p = 0; p < 100; p++) world.replica(1, p).append(numbered(p))
  await world.clock.until('all is replicated', () =>
    Array.from({ length: 100 }, (_, p) => world.replica(1, p).highWatermark === 1).every(Boolean),
  )
  t.ok(world.count('request', from) <= 3, `${world.count('request', from)} requests`)
  world.close()
})

t.test('replication survives lost messages and closed connections', async (t) => {
  const world = new ReplicaWorld()
  ready(world, 3)
  await world.clock.pass(10)
  let n = 0
  for (let round = 0; round < 30; round++) {
    world.lose = round % 3 === 0 ? ({ to }) => to === 2 : () => false
    for (let p = 0; p < 3; p++) world.replica(1, p).append(numbered(n++, 1 + (n % 400)))
    if (round % 5 === 4) world.disconnect(round % 2 === 0 ? 2 : 1)
    await world.clock.pass(40)
  }
  world.lose = () => false
  await world.clock.until(
    'everything arrives',
    () => [0, 1, 2].every((p) => world.replica(1, p).highWatermark === 30),
    10_000,
  )
  for (let p = 0; p < 3; p++) t.equal(sameLogs(world, [1, 2, 3], p), true)
  world.close()
})

t.test('requests to an unreachable leader back off, and resume immediately when it reconnects', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 1, [2])
  await world.clock.pass(10)
  world.cut.add('2>1')
  world.disconnect(1)
  const from = world.seen.length
  await world.clock.pass(10_000)
  const requests = world.count('request', from)
  t.ok(requests >= 10 && requests <= 20, `${requests} requests in ten seconds`)
  assertMatch(t, world.warnings.join('\n'), /cannot fetch from leader/)
  t.equal(world.warnings.length, 1, 'logged once')
  world.cut.clear()
  world.replica(1).append(numbered(0))
  let before = world.clock.monotonic()
  world.node(2).replication.connected(1)
  await world.clock.until('it is replicated', () => world.replica(1).highWatermark === 1)
  t.ok(world.clock.monotonic() - before <= 10, `after ${world.clock.monotonic() - before} ms`)
  world.cut.add('2>1')
  world.disconnect(1)
  await world.clock.pass(9000)
  world.cut.clear()
  before = world.clock.monotonic()
  world.replica(1, 1).lead()
  world.replica(1, 1).append(numbered(0))
  world.replica(2, 1).follow(1)
  await world.clock.until('a new partition', () => world.replica(1, 1).highWatermark === 1)
  t.ok(world.clock.monotonic() - before <= 10, `after ${world.clock.monotonic() - before} ms`)
  world.close()
})

t.test('a lost message is detected within a second, and the timeout grows for a slow leader', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 1, [2])
  await world.clock.pass(2000)
  for (const kind of ['request', 'response']) {
    world.lose = (message) => message.kind === kind
    world.replica(1).append(numbered(0))
    await world.clock.pass(550)
    world.lose = () => false
    const before = world.clock.monotonic()
    await world.clock.until('it is replicated', () => world.replica(1).highWatermark === world.replica(1).log.length)
    t.ok(world.clock.monotonic() - before <= 1150, `${kind}: after ${world.clock.monotonic() - before} ms`)
  }
  world.latencyMs = 1000
  await world.clock.pass(20_000)
  const [from, before] = [world.seen.length, world.replica(1).log.length]
  await world.clock.pass(30_000)
  t.ok(
    world.count('request', from) <= 15,
    `${world.count('request', from)} requests in half a minute, two seconds away`,
  )
  world.replica(1).append(numbered(1))
  await world.clock.until('replication continues', () => world.replica(1).highWatermark === before + 1, 5000)
  world.close()
})

t.test('a follower fetches from a new leader immediately, even if the old leader does not respond', async (t) => {
  const world = new ReplicaWorld()
  ready(world, 1)
  world.replica(1).append(numbered(0))
  await world.clock.until('it is replicated', () => world.replica(1).highWatermark === 1)
  world.cut.add('3>1').add('2>1')
  world.disconnect(1)
  await world.clock.pass(3000)
  // The follower fetches before the new leader learns of its election. The leader must use that fetch position as soon
  // as it is elected.
  world.replica(3).follow(2, 8)
  await world.clock.pass(100)
  const before = world.clock.monotonic()
  world.replica(2).lead(8)
  world.replica(2).append(numbered(1))
  await world.clock.until('the new leader commits', () => world.replica(2).highWatermark === 2)
  t.ok(world.clock.monotonic() - before <= 10, `after ${world.clock.monotonic() - before} ms`)
  t.equal(sameLogs(world, [2, 3]), true)
  world.cut.clear()
  for (const id of [2, 3]) world.node(id).replication.connected(1)
  await world.clock.pass(1000)
  const from = world.seen.length
  await world.clock.pass(5000)
  t.equal(
    world.seen.slice(from).filter(({ from: asker, to }) => asker === 3 && to === 1).length,
    0,
    'no more requests to the old leader',
  )
  world.close()
})

t.test('a follower fetch that arrives before the leader learns of its election is processed later', async (t) => {
  const world = new ReplicaWorld([1, 2])
  world.configure({})
  world.replica(2).follow(1, 8)
  await world.clock.pass(20)
  const before = world.count('request')
  world.replica(1).lead(8)
  await world.clock.until('the leader knows it', () => world.replica(1).heldOffsets.get(2) === 0, 100)
  t.strictSame([before, world.count('request')], [1, 1], 'without another request')
  world.close()
})

t.test('a restarted follower or leader opens a new fetch session', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 2, [2])
  world.replica(1).append(numbered(0))
  await world.clock.until('it is replicated', () => world.replica(1).highWatermark === 1)
  world.restart(2, false)
  for (const p of [0, 1]) world.replica(2, p).follow(1)
  await world.clock.until('it has everything again', () => sameLogs(world, [1, 2]))
  world.restart(1)
  for (const p of [0, 1]) world.replica(1, p).lead()
  world.replica(1, 1).append(numbered(1))
  await world.clock.until('records from the restarted leader', () => world.replica(1, 1).highWatermark === 1, 5000)
  t.equal(sameLogs(world, [1, 2], 1), true)
  world.close()
})

t.test('replica fetch responses are limited in size, and partitions are served round-robin', async (t) => {
  const world = new ReplicaWorld([1, 2])
  world.settings = { ...world.settings, maxBytes: 10_000, maxPartitionBytes: 4000 }
  ready(world, 20, [2])
  for (let p = 0; p < 20; p++) world.replica(1, p).append(...Array.from({ length: 50 }, (_, i) => numbered(i, 1000)))
  world.replica(1, 7).append(numbered(50, 50_000))
  const progress: number[][] = []
  await world.clock.until('all is replicated', () => {
    progress.push(Array.from({ length: 20 }, (_, p) => world.replica(2, p).log.length))
    return (
      Array.from({ length: 20 }, (_, p) => world.replica(1, p).highWatermark >= 50).every(Boolean) &&
      world.replica(1, 7).highWatermark === 51
    )
  })
  const largest = Math.max(
    ...world.seen.filter(({ kind, bytes }) => kind === 'response' && bytes < 50_000).map(({ bytes }) => bytes),
  )
  t.ok(largest < 12_000, `responses of at most ${largest} bytes, except for one larger batch`)
  for (const lengths of progress)
    t.ok(
      Math.max(...lengths) - Math.min(...lengths) <= 51 && (Math.min(...lengths) > 0 || Math.max(...lengths) <= 4),
      'no partition waits for the whole of another',
    )
  t.ok(
    progress.some(
      (lengths) =>
        Math.max(...lengths) > 0 && Math.max(...lengths) - Math.min(...lengths) <= 5 && Math.min(...lengths) > 20,
    ),
  )
  world.close()
})

t.test('disk reads and unreadable partitions do not delay other partitions', async (t) => {
  const world = new ReplicaWorld([1, 2])
  world.settings = { ...world.settings, maxBytes: 10_000, maxPartitionBytes: 2000 }
  ready(world, 3, [2])
  await world.clock.pass(10)
  const [cold, bad, warm] = [world.replica(1, 0), world.replica(1, 1), world.replica(1, 2)]
  cold.cachedFrom = 40
  bad.failing = true
  const before = world.clock.monotonic()
  cold.append(...Array.from({ length: 41 }, (_, i) => numbered(i, 500)))
  bad.append(numbered(0))
  warm.append(numbered(0))
  await world.clock.until('records in memory', () => warm.highWatermark === 1)
  t.ok(world.clock.monotonic() - before <= 5, 'without delay')
  await world.clock.until('records on disk', () => cold.highWatermark === 41)
  t.equal(cold.reads, 10, 'four batches at a time')
  t.ok(sameLogs(world, [1, 2], 0))
  const from = world.seen.length
  await world.clock.pass(5000)
  t.ok(world.seen.length - from < 30, 'reads of the partition back off')
  t.equal(world.replica(2, 1).log.length, 0)
  t.equal(world.warnings.filter((line) => line.includes('could not read records')).length, 1, 'logged once')
  bad.failing = false
  await world.clock.until('it can be read again', () => bad.highWatermark === 1, 2000)
  world.close()
})

t.test('the leader limits the buffered bytes for a follower that lags in many partitions', async (t) => {
  const world = new ReplicaWorld([1, 2])
  world.settings = { ...world.settings, maxBytes: 10_000, maxPartitionBytes: 5000 }
  world.configure({})
  for (let p = 0; p < 50; p++) {
    const leader = world.replica(1, p)
    leader.lead()
    leader.cachedFrom = 1000
    leader.append(...Array.from({ length: 10 }, (_, i) => numbered(i, 1000)))
  }
  world.lose = ({ kind }) => kind === 'response'
  for (let p = 0; p < 50; p++) world.replica(2, p).follow(1)
  await world.clock.pass(400)
  t.ok(
    Array.from({ length: 50 }, (_, p) => world.replica(1, p).reads).reduce((a, b) => a + b) <= 6,
    'no further reads before these records are sent',
  )
  world.lose = () => false
  await world.clock.until('all is replicated', () =>
    Array.from({ length: 50 }, (_, p) => world.replica(1, p).highWatermark === 10).every(Boolean),
  )
  world.close()
})

t.test('a follower with a slow disk buffers a limited number of bytes', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 2, [2])
  for (const p of [0, 1]) {
    world.replica(2, p).holdStore = true
    world.replica(1, p).append(...Array.from({ length: 30 }, (_, n) => numbered(n, 1 << 20)))
  }
  await world.clock.pass(3000)
  const held = [0, 1].reduce((sum, p) => sum + world.replica(2, p).log.length, 0)
  t.ok(held >= 8 && held <= 12, `${held} MiB are not stored`)
  t.ok(world.replica(2, 0).log.length > 0 && world.replica(2, 1).log.length > 0)
  for (const p of [0, 1]) Object.assign(world.replica(2, p), { holdStore: false, storeMs: 3 }).store()
  await world.clock.until(
    'everything arrives',
    () => [0, 1].every((p) => world.replica(1, p).highWatermark === 30),
    2000,
  )
  world.close()
})

for (const side of ['leader', 'follower'] as const) {
  t.test(`the ${side}'s throttle slows down only replicas that are not in sync`, async (t) => {
    const world = new ReplicaWorld()
    world.configure(
      { [`${side}.replication.throttled.replicas`]: side === 'leader' ? '0:1,2:1' : '0:3,2:3,0:2,2:2' },
      [1, 2],
      { [`${side}Rate`]: 100_000, maxPartitionBytes: 20_000 },
    )
    for (const p of [0, 1, 2]) {
      world.replica(1, p).append(...Array.from({ length: 100 }, (_, i) => numbered(i, 5000)))
      world.replica(1, p).lead()
      for (const id of [2, 3]) world.replica(id, p).follow(1)
    }
    const inSync = (p: number): boolean => world.replica(2, p).log.length === 100
    await world.clock.until(
      'the in-sync replica has everything',
      () => [0, 1, 2].every(inSync) && world.replica(3, 1).log.length === 100,
      1000,
    )
    const before = world.clock.monotonic()
    t.ok(before < 500, `not throttled: ${before} ms`)
    await world.clock.until(
      'the throttled replica has everything',
      () => [0, 2].every((p) => world.replica(3, p).log.length === 100),
      100_000,
    )
    const tookMs = world.clock.monotonic()
    // The first window's worth of bytes is sent immediately, and a follower counts bytes only after receiving them.
    t.ok(tookMs >= 8000 && tookMs <= 11_000, `1,000,000 bytes at 100,000 a second took ${tookMs} ms`)
    world.close()
  })
}

t.test('removing a throttle takes effect immediately', async (t) => {
  const world = new ReplicaWorld([1, 2])
  world.configure(
    { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' },
    [1],
    { leaderRate: 0, followerRate: 0 },
  )
  world.replica(1).lead()
  world.replica(2).follow(1)
  world.replica(1).append(numbered(0))
  await world.clock.pass(5000)
  t.equal(world.replica(2).log.length, 0)
  world.configure({ 'leader.replication.throttled.replicas': '*' }, [1], {
    leaderRate: Infinity,
    followerRate: Infinity,
  })
  await world.clock.until('it is replicated', () => world.replica(2).log.length === 1, 1100)
  t.equal(topicName, world.replica(2).topicName)
  world.close()
})

t.test('invalid fetch requests are rejected and logged', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 1, [2])
  const from = { nodeId: 2, directoryId: 'directory-2', incarnationId: 'life-2' }
  const { replication } = world.node(1)
  await assertRejects(t, replication.request(from, { header: Buffer.from([0xff, 0xff]), attachments: [] }), {
    message: 'invalid protobuf',
  })
  await assertRejects(t, replication.request(from, { header: Buffer.alloc(0), attachments: [Buffer.alloc(3)] }), {
    message: 'request has a header of 0 bytes and 1 attachments',
  })
  t.equal(world.warnings.length, 2)
  const send = (sequence: number) =>
    replication.request(
      from,
      encodeRequest({ brokerEpoch: 9, sessionId: 4, sequence, seen: -1, changed: [], forgotten: [] }, undefined),
    )
  const { response } = decodeResponse(await send(3))
  t.equal(response.unknown, true, 'an unknown session')
  world.replica(1).append(numbered(0))
  await world.clock.until('other partitions continue', () => world.replica(1).highWatermark === 1, 5000)
  world.close()
  await assertRejects(t, send(0), { message: 'this node is stopping' })
})

t.test('a follower stops fetching a removed partition, and resumes when it is added again', async (t) => {
  const world = new ReplicaWorld([1, 2])
  ready(world, 2, [2])
  world.replica(1).append(numbered(0))
  await world.clock.until('it is replicated', () => world.replica(1).highWatermark === 1)
  world.node(2).replication.remove(world.replica(2))
  world.node(2).replicas.delete(0)
  await world.clock.pass(10)
  const from = world.seen.length
  world.replica(1).append(numbered(1))
  await world.clock.pass(10)
  t.equal(world.count('response', from), 0, 'the leader knows')
  world.replica(2).follow(1)
  await world.clock.until('it has everything', () => sameLogs(world, [1, 2]))
  world.close()
})
