/**
 * Voter changes in a live quorum (manual, auto-join and directory replacement), leadership transfer, and random
 * histories.
 */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { decodeOutcome, encodeRequest } from '../../../lib/node/quorum/controller-codec.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { create, QuorumWorld, refusal, threeVoters } from './quorum-world.ts'

const seed = chooseSeed()
const autoJoin = { 'controller.quorum.auto.join.enable': 'true' }

const voterIds = (world: QuorumWorld, at: number): number[] =>
  world
    .quorum(at)
    .raftStatus()
    .voters.map(({ id }) => id)
    .sort()

t.test('a quorum grows from one voter to five and shrinks to three while topics are created', async (t) => {
  const world = new QuorumWorld(seed)
  await world.form(1)
  await world.leader()
  await world.broker(1)
  const created: Promise<unknown>[] = []
  let creating = true
  const load = async (): Promise<void> => {
    for (let i = 0; creating; i++) {
      const one = world.quorum(1 + (i % world.running.length)).request(create(`t${i}`, `id-${i}`), 20_000)
      created.push(one)
      await one.catch(() => undefined)
    }
  }
  const loading = load()
  for (const id of [2, 3, 4, 5]) {
    await world.join(id)
    await world.done(
      `voter ${id} is added`,
      world.quorum(1).request({ kind: 'addVoter', voter: world.node(id).self }, 5000),
    )
  }
  t.strictSame(voterIds(world, 1), [1, 2, 3, 4, 5])
  for (const id of [1, 3]) {
    const { directoryId } = world.node(id).self
    await world.done(`voter ${id} is removed`, world.quorum(5).request({ kind: 'removeVoter', id, directoryId }, 5000))
  }
  const leader = await world.leader()
  await world.clock.until('three are left', () => voterIds(world, leader).join() === '2,4,5')
  creating = false
  await world.done('all requests are sent', loading)
  const answers = await world.done('all creations are answered', Promise.all(created))
  t.comment(`${answers.length} topics created meanwhile`)
  t.ok(answers.length > 5)
  await world.settled()
  for (const { image } of world.running) t.equal(image.topicsById.size, answers.length)
  t.strictSame(world.failures, [])
})

t.test("invalid voter changes are rejected with Kafka's errors", async (t) => {
  const { world, leader } = await threeVoters(seed)
  const send = (
    request: Parameters<ReturnType<QuorumWorld['quorum']>['request']>[0],
    timeoutMs = 300,
  ): Promise<string> => world.done('refused', refusal(world.quorum(1).request(request, timeoutMs)))
  assertMatch(
    t,
    await send({ kind: 'addVoter', voter: { id: 2, directoryId: 'other', address: 'n9:1' } }),
    /^DUPLICATE_VOTER/,
  )
  assertMatch(
    t,
    await send({ kind: 'addVoter', voter: { id: 9, directoryId: 'd', address: 'n9:1' } }),
    /^INVALID_REQUEST: no node responds at n9:1/,
  )
  await world.join(4)
  assertMatch(
    t,
    await send({ kind: 'addVoter', voter: { ...world.node(4).self, directoryId: 'd' } }),
    /^INVALID_REQUEST: node 4 at n4:1 has the directory id/,
  )
  world.hang(4)
  assertMatch(
    t,
    await send({ kind: 'addVoter', voter: world.node(4).self }),
    /^REQUEST_TIMED_OUT: .*check that it is running$/,
  )
  assertMatch(t, await send({ kind: 'removeVoter', id: 2, directoryId: 'other' }), /^VOTER_NOT_FOUND/)
  assertMatch(t, await send({ kind: 'transferLeadership', id: 9 }), /^VOTER_NOT_FOUND/)
  const one = new QuorumWorld(seed)
  await one.form(1)
  await one.leader()
  assertMatch(
    t,
    await one.done(
      'refused',
      refusal(one.quorum(1).request({ kind: 'removeVoter', id: 1, directoryId: one.node(1).self.directoryId })),
    ),
    /^INVALID_REQUEST: node 1 is the last voter/,
  )
  t.equal(await world.leader(), leader, 'there was no election')
})

t.test('any node can describe the quorum', async (t) => {
  const world = new QuorumWorld(seed)
  await world.form(3)
  await world.join(4, false)
  const leader = await world.leader()
  await world.clock.until('the observer follows', () => world.quorum(4).image.endOffset > 0)
  await world.clock.pass(1000)
  const now = world.clock.now()
  const view = await world.done('described', world.quorum(4).request({ kind: 'describeQuorum' }, 1000))
  assertMatch(t, view, {
    leaderId: leader,
    leaderEpoch: world.quorum(leader).epoch,
    highWatermark: world.quorum(leader).image.endOffset,
  })
  t.strictSame(view.voters.map(({ id }) => id).sort(), [1, 2, 3])
  t.strictSame(
    view.observers.map(({ id }) => id),
    [4],
  )
  for (const replica of [...view.voters, ...view.observers]) {
    t.equal(replica.logEndOffset, view.highWatermark)
    t.ok(now - replica.lastFetchTimestamp < 1000 && replica.lastCaughtUpTimestamp > now - 1000, `node ${replica.id}`)
  }
  assertMatch(t, world.quorum(4).status(), { role: 'observer', isVoter: false })
})

t.test('leadership is transferred on request, and before a shutdown', async (t) => {
  const { world, leader } = await threeVoters(seed)
  const next = leader === 1 ? 2 : 1
  assertMatch(
    t,
    await world.done('transferred', world.quorum(3).request({ kind: 'transferLeadership', id: next }, 3000)),
    {
      leaderId: next,
    },
  )
  t.equal(await world.leader(), next)
  const begun = world.clock.monotonic()
  await world.done('resigned', world.quorum(next).resign(1000))
  t.comment(`another leads ${world.clock.monotonic() - begun} simulated ms after the resignation`)
  t.ok(world.clock.monotonic() - begun < 300)
  await world.clock.until('another is active', () =>
    world.running.some((quorum) => quorum.raftStatus().isActive && quorum !== world.quorum(next)),
  )
})

t.test('a node that has lost its data directory replaces its old entry in the voter set', async (t) => {
  const { world, leader } = await threeVoters(seed, autoJoin)
  const lost = leader === 3 ? 2 : 3
  const old = world.node(lost).self.directoryId
  await world.broker(leader)
  await world.done('created', world.quorum(leader).request(create('before')))
  world.kill(lost)
  await world.join(lost)
  await world.clock.until('it is a voter', () =>
    world.quorum(lost).image.voters.voters.some(({ directoryId }) => directoryId === world.node(lost).self.directoryId),
  )
  await world.settled()
  t.notOk(
    world.quorum(leader).image.voters.voters.some(({ directoryId }) => directoryId === old),
    'the old voter is removed',
  )
  t.strictSame(voterIds(world, leader), [1, 2, 3])
  t.ok(world.quorum(lost).image.topicsByName.has('before'))
})

t.test('a backup of a directory that has been replaced becomes a voter again', async (t) => {
  const { world, leader } = await threeVoters(seed, autoJoin)
  const id = leader === 3 ? 2 : 3
  const voterDirectory = () => world.quorum(leader).image.voters.voters.find((voter) => voter.id === id)?.directoryId
  await world.settled()
  world.kill(id)
  const backup = world.node(id)
  await world.join(id)
  await world.clock.until('the new directory votes', () => voterDirectory() === world.node(id).self.directoryId)
  world.kill(id)
  await world.done('a new leader', world.quorum(leader).resign(10_000))
  await world.settled()
  // The node learns of the new leader before it fetches the entries that have removed its directory.
  world.nodes.set(id, backup)
  await world.start(id)
  await world.clock.pass(10_000)
  t.equal(voterDirectory(), backup.self.directoryId)
})

t.test('a backup becomes a voter again if a new directory has removed its entry but never added its own', async (t) => {
  const { world, leader } = await threeVoters(seed, autoJoin)
  const node = world.node(leader === 3 ? 2 : 3)
  const { id, directoryId } = node.self
  const isVoter = () => world.quorum(leader).image.voters.voters.some((voter) => voter.directoryId === directoryId)
  await world.settled()
  world.kill(id)
  await world.done('the removal', world.quorum(leader).request({ kind: 'removeVoter', id, directoryId }))
  await world.start(id)
  await world.clock.pass(10_000)
  t.notOk(isVoter(), 'the original directory stays an observer')
  world.kill(id)
  node.isRestored = true
  await world.start(id)
  await world.clock.pass(10_000)
  t.ok(isVoter())
})

t.test('a running node that an operator has replaced does not take its vote back', async (t) => {
  const { world, leader } = await threeVoters(seed, autoJoin)
  const { self } = world.node(leader === 3 ? 2 : 3)
  await world.clock.pass(1000)
  const replaced = world.node(self.id)
  world.hang(self.id)
  await world.join(self.id)
  const { directoryId } = world.node(self.id).self
  const voterDirectory = () => world.quorum(leader).image.voters.voters.find(({ id }) => id === self.id)?.directoryId
  await world.clock.until('the new directory votes', () => voterDirectory() === directoryId)
  world.kill(self.id)
  world.nodes.set(self.id, replaced)
  world.resume(self.id)
  await world.settled()
  await world.clock.pass(10_000)
  t.equal(voterDirectory(), directoryId)
})

t.test('a voter is not removed if the remaining voters have no live majority', async (t) => {
  const { world, leader } = await threeVoters(seed)
  const [dead = 0, other = 0] = [1, 2, 3].filter((id) => id !== leader)
  const remove = (id: number, timeoutMs: number): Promise<unknown> =>
    world.quorum(leader).request({ kind: 'removeVoter', id, directoryId: world.node(id).self.directoryId }, timeoutMs)
  await world.done('created', world.quorum(leader).request(create('before')))
  world.kill(dead)
  assertMatch(
    t,
    await world.done('refused', refusal(remove(other, 1000))),
    containing(
      `REQUEST_TIMED_OUT: removing node ${other} would leave no majority of live voters: no contact with ${dead}`,
    ),
  )
  t.equal(await world.leader(), leader)
  await world.done('created', world.quorum(other).request(create('after')))
  await world.done('the dead voter is removed', remove(dead, 1000))
  t.strictSame(voterIds(world, leader), [leader, other].sort())
})

t.test('a second node with the id of a live voter does not replace it', async (t) => {
  const { world, leader } = await threeVoters(seed)
  const [id = 0] = [1, 2, 3].filter((other) => other !== leader)
  const { directoryId } = world.node(id).self
  const twin = { nodeId: id, directoryId: 'another-directory', incarnationId: 'another' }
  const request = { header: encodeRequest({ kind: 'removeVoter', id, directoryId }, 1000), attachments: [] }
  const send = async (): Promise<unknown> => {
    const { header } = await world.done('an answer', world.quorum(leader).handlers.request(twin, 'controller', request))
    return decodeOutcome('removeVoter', header)
  }
  await world.clock.pass(5000)
  assertMatch(t, await send(), {
    kind: 'refused',
    error: {
      error: 'DUPLICATE_VOTER',
      message: containing(`node ${id} is running and is a voter with directory id ${directoryId}`),
    },
  })
  t.strictSame(voterIds(world, leader), [1, 2, 3])
  world.kill(id)
  await world.clock.pass(2500)
  assertMatch(t, await send(), { kind: 'answered' }, 'it replaces a dead voter')
})

t.test('a removed voter stays removed after a restart, and a changed voter address is updated', async (t) => {
  const { world, leader } = await threeVoters(seed, autoJoin)
  const out = leader === 3 ? 2 : 3
  const { directoryId } = world.node(out).self
  await world.done('removed', world.quorum(leader).request({ kind: 'removeVoter', id: out, directoryId }, 3000))
  await world.clock.pass(5000)
  t.notOk(voterIds(world, leader).includes(out))
  world.kill(out)
  await world.start(out)
  await world.clock.pass(5000)
  t.notOk(voterIds(world, leader).includes(out))
  await world.done('added', world.quorum(leader).request({ kind: 'addVoter', voter: world.node(out).self }, 3000))
  world.kill(out)
  world.node(out).self = { ...world.node(out).self, address: `n${out}:2` }
  await world.start(out)
  await world.clock.until('its new address is known', () =>
    world.quorum(leader).image.voters.voters.some(({ address }) => address === `n${out}:2`),
  )
  await world.settled()
})

t.test('random histories: acknowledged topics exist exactly once, on all nodes', async (t) => {
  for (let run = 0; run < 12; run++) {
    const random = seeded(seed + run)
    const world = new QuorumWorld(seed + run, autoJoin)
    await world.form(3)
    await world.leader()
    await Promise.all([1, 2, 3].map((id) => world.broker(id)))
    const outcomes = new Map<string, string>()
    const pending: Promise<void>[] = []
    for (let step = 0; step < 30; step++) {
      const up = [1, 2, 3].filter((id) => world.node(id).incarnation !== undefined)
      const at = random.pick(up)
      const dice = random.below(12)
      if (dice === 0 && up.length === 3) world.kill(at)
      else if (dice === 1 && up.length === 3) {
        world.hang(at)
        world.clock.after(random.below(4000), () => world.resume(at))
      } else if (dice === 2 && up.length < 3) {
        await world.start([1, 2, 3].find((id) => !up.includes(id)) ?? 1)
      } else {
        const name = `r${random.below(25)}`
        const id = `${name}-${step}`
        pending.push(
          world
            .quorum(at)
            .request(create(name, id, 1), 8000)
            .then(
              ({ topics: [topic] }) => {
                // A retry uses a new topic id, so only the response tells which id the topic has.
                if (topic?.failed !== undefined) return void outcomes.set(id, topic.failed.error)
                const createdId = topic?.topicId ?? id
                t.notOk(outcomes.has(createdId), `seed ${seed + run}: only one request created ${createdId}`)
                outcomes.set(createdId, 'created')
              },
              (error: unknown) => void outcomes.set(id, error instanceof ApiError ? error.error : String(error)),
            ),
        )
      }
      await world.clock.pass(random.below(400))
    }
    for (const id of [1, 2, 3]) {
      world.resume(id)
      if (world.node(id).incarnation === undefined) await world.start(id)
    }
    await world.done(
      'requests of surviving nodes get a response',
      Promise.race([Promise.all(pending), new Promise<void>((resolve) => void world.clock.after(30_000, resolve))]),
    )
    await world.leader()
    await world.settled()
    for (const { image } of world.running) {
      t.strictSame([...image.topicsById.keys()].sort(), [...world.quorum(1).image.topicsById.keys()].sort())
      for (const [id, outcome] of outcomes) {
        if (outcome === 'created') t.ok(image.topicsById.has(id), `seed ${seed + run}: ${id} was acknowledged`)
        else if (outcome === 'TOPIC_ALREADY_EXISTS')
          t.notOk(image.topicsById.has(id), `seed ${seed + run}: ${id} was refused`)
        else assertMatch(t, outcome, /^(NOT_CONTROLLER|REQUEST_TIMED_OUT|INVALID_REPLICATION_FACTOR)$/)
      }
    }
    t.strictSame(world.failures, [])
  }
})
