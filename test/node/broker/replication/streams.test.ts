/** Tests replication streams: the steady state, and that anything else falls back to fetching. */
import t from 'tap'
import { BadFrameError } from '../../../../lib/common/frame-splitter.ts'
import {
  decodeAcks,
  decodePush,
  encodeAcks,
  encodePushHeader,
} from '../../../../lib/node/broker/replication/stream-frames.ts'
import { assertThrows } from '../../../support/assertions.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { type ModelReplica, ReplicaWorld } from './replication-world.ts'

/** Returns a leader and a follower whose first partitions are at the log end. */
async function streaming(t, partitions = 1) {
  const world = new ReplicaWorld([1, 2])
  t.teardown(() => world.close())
  world.hasLinks = true
  world.configure({})
  for (let partition = 0; partition < partitions; partition++) {
    world.replica(1, partition).lead()
    world.replica(2, partition).follow(1)
  }
  const [leader, follower] = [world.replica(1), world.replica(2)]
  const acknowledged = (replica = leader) =>
    world.clock.until('all records are acknowledged', () => replica.highWatermark === replica.log.length)
  write(leader)
  await acknowledged()
  await world.clock.pass(50)
  return { world, leader, follower, acknowledged }
}

function write(leader: ModelReplica, bytes = 10): void {
  leader.append(tinyBatch({ base: leader.log.length, epoch: 1, payload: Buffer.alloc(bytes, leader.log.length) }))
}

const isCopy = (follower: ModelReplica, leader: ModelReplica): boolean =>
  Buffer.concat(follower.log).equals(Buffer.concat(leader.log))

t.test('a batch costs one push and one acknowledgement, and no fetch', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  const from = world.seen.length
  for (let i = 0; i < 20; i++) {
    write(leader)
    await acknowledged()
  }
  t.strictSame(
    world.seen.slice(from).map(({ kind }) => kind),
    Array.from({ length: 20 }, () => ['push', 'ack']).flat(),
  )
  t.ok(isCopy(follower, leader))
  await world.clock.pass(50)
  t.equal(follower.leaderHighWatermark, 21, 'the last high watermark follows in a separate push')
})

t.test('batches that are 20 ms apart carry the high watermark, and cause no separate pushes', async (t) => {
  const { world, leader } = await streaming(t)
  const from = world.seen.length
  for (let i = 0; i < 10; i++) {
    write(leader)
    await world.clock.pass(20)
  }
  t.equal(world.count('push', from), 10)
})

t.test(
  'batches do not wait for earlier acknowledgements, and the batches of a pass share their messages',
  async (t) => {
    const { world, leader, acknowledged } = await streaming(t, 3)
    world.latencyMs = 20
    const [from, began] = [world.seen.length, world.clock.monotonic()]
    for (let pass = 0; pass < 2; pass++) {
      for (const partition of [0, 1, 2, 0]) write(world.replica(1, partition))
      await world.clock.pass(1)
    }
    for (const replica of [leader, world.replica(1, 1), world.replica(1, 2)]) await acknowledged(replica)
    t.equal(world.clock.monotonic() - began, 41)
    t.strictSame([world.count('push', from), world.count('ack', from), world.count('request', from)], [2, 2, 0])
  },
)

t.test('a follower acknowledges a push only when it has stored it', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  follower.holdStore = true
  write(leader)
  await world.clock.pass(100)
  t.strictSame([follower.log.length, leader.highWatermark], [2, 1])
  follower.store()
  await acknowledged()
})

t.test('an idle stream ends, costs no more than an idle fetch, and resumes with the next batch', async (t) => {
  const { world, leader, acknowledged } = await streaming(t)
  await world.clock.pass(2000)
  let from = world.seen.length
  await world.clock.pass(5000)
  t.ok(world.seen.length - from <= 20, 'one request and one response for each wait of 500 ms')
  from = world.seen.length
  write(leader)
  await acknowledged()
  t.strictSame([world.count('push', from), world.count('ack', from)], [1, 1])
})

for (const [what, kind, isLast] of [
  ['a push that another one follows', 'push', false],
  ['the last push', 'push', true],
  ['the last acknowledgement', 'ack', true],
] as const)
  t.test(`replication recovers from the loss of ${what}`, async (t) => {
    const { world, leader, follower, acknowledged } = await streaming(t)
    let lost = 0
    world.lose = (message) => message.kind === kind && lost++ === 0
    const began = world.clock.monotonic()
    write(leader)
    await world.clock.pass(1)
    if (!isLast) write(leader)
    await acknowledged()
    t.ok(lost > 0)
    t.ok(isCopy(follower, leader))
    t.ok(world.clock.monotonic() - began <= (isLast ? 1010 : 10), `${world.clock.monotonic() - began} ms`)
  })

t.test('a follower learns the high watermark although its push was lost', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  write(leader)
  await acknowledged()
  world.lose = ({ kind }) => kind === 'push'
  await world.clock.pass(100)
  t.equal(follower.leaderHighWatermark, 1)
  await world.clock.until('the high watermark arrives', () => follower.leaderHighWatermark === 2)
})

t.test('replication recovers from the loss of the response that ends a stream', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  world.lose = ({ kind }) => kind === 'response'
  await world.clock.pass(1500)
  world.lose = () => false
  write(leader)
  await acknowledged()
  t.ok(isCopy(follower, leader))
})

t.test('pushes and acknowledgements of an earlier leader epoch have no effect', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  write(leader)
  follower.follow(1, 8)
  await world.clock.pass(50)
  t.strictSame([follower.log.length, leader.highWatermark], [1, 1], 'the follower is ahead of the leader')
  leader.lead(8)
  await acknowledged()

  write(leader)
  await world.clock.until('the follower has the batch', () => follower.log.length === 3)
  leader.lead(9)
  await world.clock.pass(50)
  t.equal(leader.highWatermark, 2, 'the leader is ahead of the follower')
  follower.follow(1, 9)
  await acknowledged()
})

t.test('a follower that stops reading costs the leader at most one window and one batch', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  const link = world.link(1, 2)
  link.isBlocked = true
  for (let i = 0; i < 100; i++) {
    write(leader, 100_000)
    await world.clock.pass(1)
  }
  t.ok(link.unsentBytes >= 4 << 20 && link.unsentBytes < (4 << 20) + 110_000, `${link.unsentBytes} bytes`)
  link.unblock()
  await acknowledged()
  t.ok(isCopy(follower, leader))
})

t.test('a follower whose disk is far behind accepts no pushes, and streams again afterwards', async (t) => {
  const { world, leader, follower, acknowledged } = await streaming(t)
  follower.acceptsPushes = false
  follower.holdStore = true
  for (let i = 0; i < 200; i++) {
    write(leader, 100_000)
    await world.clock.pass(5)
  }
  t.ok(follower.log.length < 110, `${follower.log.length} batches are in memory`)
  t.equal(world.seen.filter(({ kind, bytes }) => kind === 'push' && bytes > 100_000).length, 1)
  Object.assign(follower, { acceptsPushes: true, holdStore: false })
  follower.store()
  await acknowledged()
  const from = world.seen.length
  write(leader)
  await acknowledged()
  t.strictSame([world.count('push', from), world.count('response', from)], [1, 0])
})

for (const side of ['leader', 'follower'])
  t.test(`a throttle on the ${side} also applies to a replica that had a stream`, async (t) => {
    const { world, leader, follower } = await streaming(t)
    world.configure({ [`${side}.replication.throttled.replicas`]: '*' }, [1], {
      [`${side}Rate`]: 100_000,
      maxBytes: 10_000,
    })
    for (let i = 0; i < 100; i++) {
      write(leader, 10_000)
      await world.clock.pass(10)
    }
    t.ok(follower.log.length > 5 && follower.log.length < 50, `${follower.log.length} of 100 batches after a second`)
  })

t.test('a follower that offers no handle, as in earlier releases, only fetches', async (t) => {
  const world = new ReplicaWorld([1, 2])
  t.teardown(() => world.close())
  world.hasLinks = true
  const [leader, follower] = [world.replica(1), world.replica(2)]
  follower.acceptsPushes = false
  leader.lead()
  follower.follow(1)
  for (let count = 1; count <= 5; count++) {
    write(leader)
    await world.clock.until('the batch is acknowledged', () => leader.highWatermark === count)
  }
  t.equal(world.count('push'), 0)
})

t.test('an acknowledgement of records that were not pushed is an invalid frame', async (t) => {
  const { world, leader } = await streaming(t)
  const { handle } = decodePush(world.link(1, 2).lastFrame)
  const ack = (heldEndOffset: number, link = world.link(1, 2)) =>
    world.replicationOf(1).streamFrame({ nodeId: 2 }, encodeAcks([{ handle, heldEndOffset }]).subarray(4), link)
  world.lose = ({ kind }) => kind === 'push'
  write(leader)
  assertThrows(t, () => ack(3), BadFrameError)
  ack(2, world.link(2, 1))
  t.equal(leader.highWatermark, 1, 'an acknowledgement on another connection is ignored')
  ack(2)
  t.equal(leader.highWatermark, 2)
})

t.test('the frames have fixed layouts, and invalid ones are rejected', async (t) => {
  const push = { handle: 2 ** 32 - 1, fetchOffset: 2 ** 40, highWatermark: 3, logStartOffset: 1, batch: undefined }
  const header = encodePushHeader(push)
  const pushHex = '0000001d 0a ffffffff 0000010000000000 0000000000000003 0000000000000001'
  t.equal(header.toString('hex'), pushHex.replaceAll(' ', ''))
  t.strictSame(decodePush(header.subarray(4)), push)
  const acks = [{ handle: 7, heldEndOffset: 2 ** 40 }]
  t.equal(encodeAcks(acks).toString('hex'), '0000000d 0b 00000007 0000010000000000'.replaceAll(' ', ''))
  t.strictSame(decodeAcks(encodeAcks(acks).subarray(4)), acks)
  assertThrows(t, () => decodePush(header.subarray(4, -1)), BadFrameError)
  assertThrows(t, () => decodePush(Buffer.concat([header.subarray(4), Buffer.alloc(60)])), BadFrameError)
  assertThrows(t, () => decodePush(encodePushHeader({ ...push, highWatermark: -1 }).subarray(4)), BadFrameError)
  assertThrows(t, () => decodeAcks(encodeAcks(acks).subarray(4, -1)), BadFrameError)
})
