/** A quorum of several voters: requests through any node survive controller failures, and dead brokers are fenced. */
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import type { ControllerRequest } from '../../../lib/node/controller/requests.ts'
import { encodeRequest } from '../../../lib/node/quorum/controller-codec.ts'
import { incrementalChange } from '../controller/plain-requests.ts'
import { create, QuorumWorld, refusal, threeVoters } from './quorum-world.ts'

const seed = chooseSeed()

/** Three voters that are also brokers. `a` and `b` are the followers. */
async function three() {
  const { world, leader } = await threeVoters(seed)
  await Promise.all([1, 2, 3].map((id) => world.broker(id)))
  const [a = 0, b = 0] = [1, 2, 3].filter((id) => id !== leader)
  return { world, leader, a, b }
}

t.test('any node accepts requests, and has applied the change when it responds', async (t) => {
  const { world } = await three()
  for (const id of [1, 2, 3]) {
    const { topics } = await world.done(`node ${id} creates`, world.quorum(id).request(create(`t${id}`), 1000))
    assertMatch(t, topics, [{ name: `t${id}`, topicId: /./, failed: undefined }])
    t.ok(world.quorum(id).image.topicsByName.has(`t${id}`))
    assertMatch(t, await world.done('again', world.quorum(id).request(create(`t${id}`), 1000)), {
      topics: [{ failed: { error: 'TOPIC_ALREADY_EXISTS' } }],
    })
    assertMatch(
      t,
      await world.done('refused', refusal(world.quorum(id).request({ kind: 'unregisterBroker', brokerId: 9 }))),
      'BROKER_ID_NOT_REGISTERED: Broker ID 9 is not currently registered',
    )
  }
  await world.settled()
  t.equal(new Set(world.running.map(({ image }) => [...image.topicsById.keys()].join())).size, 1)
  t.equal(
    world.quorum(1).image.features.has('metadata.version'),
    true,
    'the first leader writes the records of a new cluster',
  )
  t.strictSame(world.failures, [])
})

t.test('a node responds only once it has replayed the change', async (t) => {
  const { world, leader, a, b } = await three()
  world.slowMs.set(a, 100)
  await world.done('created', world.quorum(a).request(create('slow'), 1000))
  t.ok(world.quorum(a).image.topicsByName.has('slow'))
  t.ok(
    world.quorum(leader).image.topicsByName.has('slow') && world.quorum(b).image.topicsByName.has('slow'),
    'the other nodes replayed it long before',
  )
})

t.test('a lost request or response is retried in time, and takes effect once', async (t) => {
  const { world, a } = await three()
  for (const [lost, name] of [
    ['requests', 'q'],
    ['responses', 'r'],
  ] as const) {
    const begun = world.clock.monotonic()
    world.lose[lost] = 2
    assertMatch(t, await world.done('created', world.quorum(a).request(create(name, `id-${name}`), 30_000)), {
      topics: [{ name, topicId: `id-${name}`, failed: undefined }],
    })
    const took = world.clock.monotonic() - begun
    t.ok(took >= 990 && took < 4000, `${lost}: ${took} simulated ms, of 30000`)
    t.equal([...world.quorum(a).image.topicsById.values()].filter((topic) => topic.name === name).length, 1)
  }
  await world.settled()
  t.strictSame(world.failures, [])
})

t.test('a late duplicate of a request does not undo newer changes', async (t) => {
  const { world, leader, a: sender, b: other } = await three()
  const config = 'log.retention.ms'
  const set = (value: string): ControllerRequest => ({
    ...incrementalChange,
    resources: [{ resourceType: 'broker', resourceName: '', changes: [{ name: config, operation: 'set', value }] }],
  })
  const old = { header: encodeRequest(set('1000'), 1000, 999), attachments: [] }
  const { identity } = world.incarnation(sender)
  const arrive = () => world.quorum(leader).handlers.request(identity, 'controller', old)
  const first = await world.done('the first copy', arrive())
  await world.done('a newer value', world.quorum(other).request(set('2000')))
  t.strictSame(await world.done('the second copy', arrive()), first)
  t.equal(world.quorum(leader).image.configs.get('broker/')?.get(config), '2000')
})

t.test('a new controller promptly fences a broker that died just before the failover', async (t) => {
  const world = new QuorumWorld(seed)
  await world.form(3)
  await world.join(4, false)
  const leader = await world.leader()
  await world.broker(4)
  const killed = world.clock.monotonic()
  world.kill(4)
  await world.clock.pass(10)
  world.kill(leader)
  const [next = 0] = [1, 2, 3].filter((id) => id !== leader)
  await world.clock.until('it is fenced', () => world.quorum(next).image.brokers.get(4)?.fenced === true)
  t.comment(`fenced after ${world.clock.monotonic() - killed} simulated ms`)
  t.ok(world.clock.monotonic() - killed < 1500)
})

t.test('requests during a controller failover are processed once, by the next controller', async (t) => {
  const { world, leader, a, b } = await three()
  const pending = Array.from({ length: 20 }, (_, i) =>
    world.quorum(i % 2 === 0 ? a : b).request(create(`k${i}`, `id-${i}`), 10_000),
  )
  await world.clock.pass(2)
  const killedAt = world.clock.monotonic()
  world.kill(leader)
  const answers = await world.done('all are answered', Promise.all(pending))
  t.comment(`answered ${world.clock.monotonic() - killedAt} simulated ms after the kill`)
  t.ok(world.clock.monotonic() - killedAt < 1000)
  await world.settled()
  for (const [i, { topics }] of answers.entries()) {
    // A retry uses a new topic id, so only the response tells which id the topic has.
    assertMatch(t, topics, [{ name: `k${i}`, topicId: String, failed: undefined }])
    for (const { image } of world.running) t.equal(image.topicsByName.get(`k${i}`)?.topicId, topics[0]?.topicId)
  }
})

t.test('requests do not wait for a hung controller once another is active', async (t) => {
  const { world, leader, a } = await three()
  world.hang(leader)
  const begun = world.clock.monotonic()
  const { topics } = await world.done('created', world.quorum(a).request(create('h', 'h-id'), 30_000))
  assertMatch(t, topics, [{ topicId: String, failed: undefined }])
  t.comment(`answered ${world.clock.monotonic() - begun} simulated ms after the stop`)
  t.ok(world.clock.monotonic() - begun < 3000)
  world.resume(leader)
  await world.settled()
  t.equal(world.quorum(leader).image.topicsByName.get('h')?.topicId, topics[0]?.topicId)
  await world.clock.until(
    'the hung broker is unfenced again',
    () => world.quorum(a).image.brokers.get(leader)?.fenced === false,
  )
})

t.test('a request times out without a majority, naming the missing voters, and succeeds with a majority', async (t) => {
  const { world, leader, a, b } = await three()
  world.kill(leader)
  world.kill(b)
  await world.clock.pass(3000)
  const begun = world.clock.monotonic()
  const error = await world.done('refused', refusal(world.quorum(a).request(create('n'), 2000)))
  t.equal(world.clock.monotonic() - begun, 2000)
  const missing = [leader, b].sort().map((id) => `node ${id} (n${id}:1)`)
  t.equal(error, `NOT_CONTROLLER: no majority of the voters is reachable: ${missing.join(' and ')} do not answer`)
  const waiting = world.quorum(a).request(create('n'), 30_000)
  await world.start(b)
  await world.done('decided once a voter is back', waiting)
  t.ok(world.quorum(a).image.topicsByName.has('n'))
})

t.test('a node does not report voters that it never contacted as unreachable', async (t) => {
  const { world, leader } = await threeVoters(seed)
  for (const id of [1, 2, 3]) if (id !== leader) world.cut.add(`4>${id}`).add(`${id}>4`)
  await world.join(4, false)
  const observer = world.quorum(4)
  await world.clock.until('it follows the leader', () => observer.status().voters.length === 3)
  world.cut.clear()
  world.hang(leader)
  const why = await world.done('refused', refusal(observer.request(create('x'), 300)))
  assertMatch(t, why, containing(`REQUEST_TIMED_OUT: node ${leader}`))
  t.strictSame(
    observer.status().voters.filter(({ reachable }) => !reachable),
    [],
  )
  for (const id of [1, 2, 3]) world.kill(id)
  await world.clock.until('it knows that they are unreachable', () =>
    observer.status().voters.every(({ reachable }) => !reachable),
  )
})

t.test('a controller request is not retried after its deadline', async (t) => {
  const { world, leader, a } = await three()
  world.cut.add(`${a}>${leader}`)
  const error = await world.done('refused', refusal(world.quorum(a).request(create('never'), 25)))
  assertMatch(t, error, /^NOT_CONTROLLER: .*did not answer: node is down$/, 'so the outcome and its reason stay known')
})

t.test("a quorum leader that has lost its majority reports a request's outcome as unknown", async (t) => {
  const { world, leader, a, b } = await three()
  world.kill(a)
  world.kill(b)
  const error = await world.done('refused', refusal(world.quorum(leader).request(create('maybe'), 3000)))
  assertMatch(t, error, /^REQUEST_TIMED_OUT: no majority .* may or may not have taken effect$/)
})

t.test('a killed broker is fenced promptly and a hung broker on session expiry; both can rejoin', async (t) => {
  const { world, leader, a, b } = await three()
  await world.done('created', world.quorum(a).request(create('led', undefined, 6)))
  const leads = (id: number): number =>
    world
      .quorum(leader)
      .image.topicsByName.get('led')
      ?.partitions.filter((partition) => partition.leader === id).length ?? 0
  t.strictSame([leads(1), leads(2), leads(3)], [2, 2, 2])
  const fenced = (id: number) => () => world.quorum(leader).image.brokers.get(id)?.fenced === true
  world.kill(a)
  const killed = world.clock.monotonic()
  await world.clock.until('the killed one is fenced', fenced(a))
  t.comment(`killed: fenced after ${world.clock.monotonic() - killed} simulated ms`)
  t.ok(world.clock.monotonic() - killed < 500)
  t.equal(leads(a), 0)
  await world.start(a)
  await world.broker(a)
  await world.clock.until('it leads again', () => leads(a) === 2)
  world.hang(b)
  const hung = world.clock.monotonic()
  await world.clock.until('the hung one is fenced', fenced(b))
  t.comment(`hung: fenced after ${world.clock.monotonic() - hung} simulated ms`)
  t.ok(world.clock.monotonic() - hung > 1000, 'its connection stayed open, so only the session expired')
  world.resume(b)
  await world.clock.until('it is unfenced', () => !fenced(b)())
  t.equal(leads(b), 2)
})

t.test('after a combined node fails, the new active controller fences the broker on that node', async (t) => {
  const { world, leader, a } = await three()
  const killed = world.clock.monotonic()
  world.kill(leader)
  await world.clock.until('it is fenced', () => world.quorum(a).image.brokers.get(leader)?.fenced === true)
  t.comment(`fenced after ${world.clock.monotonic() - killed} simulated ms`)
  t.ok(world.clock.monotonic() - killed < 1500)
  for (const id of [1, 2, 3].filter((one) => one !== leader))
    t.equal(world.quorum(a).image.brokers.get(id)?.fenced, false, 'no other broker is fenced')
})

t.test('an idle cluster writes nothing to the metadata log', async (t) => {
  const { world } = await three()
  await world.settled()
  const before = world.quorum(1).image.endOffset
  await world.clock.pass(60_000)
  t.equal(world.quorum(1).image.endOffset, before)
  for (const id of [1, 2, 3]) t.equal(world.quorum(1).image.brokers.get(id)?.fenced, false)
})
