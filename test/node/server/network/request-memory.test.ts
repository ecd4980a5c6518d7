/** Tests the node-wide memory limits with clients that stop sending or stop reading. */
import t from 'tap'
import { encodeRequest } from '../../../../lib/protocol/frames.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { range } from '../../../support/range.ts'
import { until } from '../../../support/waiting.ts'
import { cluster, clusterFrame, Fixture, versionsFrame } from './listener-fixture.ts'

const topicData = [{ name: 't', partitionData: [{ index: 0, records: Buffer.alloc(1_000_000) }] }]
const large = Buffer.concat(encodeRequest(produce, 9, 1, 'c', { acks: -1, timeoutMs: 1, topicData }))

t.test('a client that stops in the middle of a request loses its memory, and delays no small request', async (t) => {
  const fixture = await Fixture.start(t, { memoryBytes: 500_000 })
  const [stalled, waiting, leaving, small] = await Promise.all(range(4).map(() => fixture.client(t)))
  stalled.send([large.subarray(0, 20_000)])
  await until('the pool is full', () => !fixture.memory.hasRoom)
  for (const [index, client] of [waiting, leaving].entries()) {
    client.send([client === waiting ? large : large.subarray(0, 20_000)])
    await until('the request waits', () => fixture.memory.waitingCount === index + 1)
  }
  leaving.socket.destroy()
  small.send(versionsFrame(1))
  await until('the small request is served', () => small.frames.length === 1)
  t.strictSame([fixture.produced.length, fixture.memory.usedBytes], [0, large.length - 4])
  for (const _ of range(7)) fixture.stallClock.advance(500)
  await until('the waiting request is read', () => fixture.produced.length === 1 && stalled.closed)
  for (const _ of range(100)) fixture.stallClock.advance(500)
  fixture.produced[0].answer.resolve({ responses: [] })
  await until('it is served, however long that takes', () => waiting.frames.length === 1)
  await until('all memory is released', () => fixture.memory.heldBytes === 0)
  t.strictSame([fixture.memory.usedBytes, fixture.memory.evictions], [0, 1])
})

t.test('a client that stops reading loses the memory of its responses', async (t) => {
  const fixture = await Fixture.start(t, { memoryBytes: 200_000 })
  const { responseMemory: pool } = fixture
  fixture.clusterAnswer = () => cluster('x'.repeat(30_000))
  const client = await fixture.client(t)
  client.socket.pause()
  client.send(...range(2000).map(clusterFrame))
  await until('the pool is full', () => !pool.hasRoom)
  t.ok(pool.usedBytes < 240_000, 'no further request starts')
  await until('the client is disconnected', () => {
    fixture.stallClock.advance(1000)
    return fixture.listener.connectionCount === 0
  })
  t.strictSame([pool.usedBytes, pool.evictions], [0, 1])
})
