/** Replicas of the metadata log keep committed entries when nodes die, hang, lag or lose data. */
import t from 'tap'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { MetadataLoader } from '../../../lib/node/quorum/metadata-loader.ts'
import { PendingCommits } from '../../../lib/node/quorum/pending-commits.ts'
import { EntryCache } from '../../../lib/node/quorum/entry-cache.ts'
import { decodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { encodeMessage, noAttachment } from '../../../lib/node/quorum/raft-codec.ts'
import { LeadershipLostError, type MetadataReplica } from '../../../lib/node/quorum/replica-types.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { ReplicaWorld, set, setting, settings } from './replica-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'

/** Resolves with the error of a promise. */
function failureOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  )
}

/** Advances simulated time until the promise settles. */
async function finish<T>(world: ReplicaWorld, what: string, promise: Promise<T>): Promise<T> {
  let settled = false
  promise.then(
    () => (settled = true),
    () => (settled = true),
  )
  await world.clock.until(what, () => settled)
  return promise
}

t.test('a single voter becomes leader immediately, including after a restart', async (t) => {
  const world = new ReplicaWorld(1)
  await world.form(1)
  const leader = await world.leader(200)
  assertMatch(t, leader.status(), { role: 'leader', epoch: 1, isVoter: true, voters: [{ id: 1, address: 'n1:1' }] })
  t.equal(leader.image.voters.offset, 0, 'the first entry has the voters')
  await finish(world, 'a commit', set(leader, 'a'))
  t.equal(settings(leader.image).get('a'), 'a')
  world.crash(1)
  await world.start(1)
  const again = await world.leader(200)
  t.equal(again.status().epoch, 2)
  t.equal(settings(again.image).get('a'), 'a')
})

t.test('entries proposed in one event loop turn share a disk write', async (t) => {
  const world = new ReplicaWorld(2)
  await world.form(1)
  const leader = await world.leader()
  const store = world.node(1).store
  const before = store?.writes ?? 0
  const all = Promise.all(Array.from({ length: 50 }, (_, i) => set(leader, `k${i}`)))
  await finish(world, 'all', all)
  t.equal(store?.writes, before + 1)
  t.strictSame(await all, range(1, 51))
})

t.test('three voters commit, notify listeners in order, and replace a killed leader', async (t) => {
  const world = new ReplicaWorld(3)
  await world.form(3)
  const first = await world.leader(3000)
  const seen: string[] = []
  const follower = world.running.find(({ replica }) => replica !== first)?.replica as MetadataReplica
  follower.subscribe((_, image) => seen.push([...settings(image).keys()].join('')))
  for (const name of ['a', 'b', 'c']) await finish(world, name, set(first, name))
  await world.settled(first)
  t.equal(seen.at(-1), 'abc')
  const id = world.leaderId()
  const waiting = failureOf(set(first, 'fate unknown'))
  world.crash(id)
  t.ok((await waiting) instanceof LeadershipLostError)
  const killedAt = world.clock.monotonic()
  const second = await world.leader(1000)
  t.comment(`a new leader ${Math.round(world.clock.monotonic() - killedAt)} ms after the old one was killed`)
  t.not(world.leaderId(), id)
  await finish(world, 'd', set(second, 'd'))
  await world.start(id)
  await world.settled(second)
  for (const { replica } of world.running)
    t.strictSame(
      ['a', 'b', 'c', 'd'].filter((name) => !settings((replica as MetadataReplica).image).has(name)),
      [],
    )
})

t.test('an isolated leader is replaced, and resigns', async (t) => {
  const world = new ReplicaWorld(4)
  await world.form(3)
  const first = await world.leader()
  const id = world.leaderId()
  world.isolate(id)
  const lost = failureOf(set(first, 'never'))
  const from = world.clock.monotonic()
  await world.clock.until('another leader', () => world.leaderId() !== id)
  t.comment(`a new leader ${Math.round(world.clock.monotonic() - from)} ms after the old one was isolated`)
  const second = world.activeLeader() as MetadataReplica
  await finish(world, 'b', set(second, 'b'))
  t.ok((await finish(world, 'the old leader resigns', lost)) instanceof LeadershipLostError, 'by check-quorum')
  world.cut.clear()
  await world.settled(second)
  t.notOk(settings(first.image).has('never'), 'entries that only the old leader had are truncated')
  t.equal(settings(first.image).get('b'), 'b')
})

t.test('a replica does not replay its own proposed entries twice', async (t) => {
  const world = new ReplicaWorld(5)
  await world.form(3)
  const leader = await world.leader()
  const bytes = setting('a', '1')
  const made = replay(leader.image, [{ epoch: leader.status().epoch, records: decodeRecords(bytes) }])
  const proposed = leader.propose([{ bytes, replayed: made }])
  assertMatch(t, proposed, { kind: 'appended', baseOffset: 1 })
  await finish(world, 'replayed', leader.replayed(2).done)
  t.equal(leader.image, made.image, 'the same object')
  assertThrows(t, () => leader.propose([{ bytes, replayed: made }]), { message: /prepared for another offset/ })
})

t.test('all quorum replicas recover their state from disk after a restart', async (t) => {
  const world = new ReplicaWorld(6)
  await world.form(3)
  const leader = await world.leader()
  for (let i = 0; i < 20; i++) await finish(world, 'a commit', set(leader, `k${i}`))
  for (const id of [1, 2, 3]) world.crash(id)
  for (const id of [1, 2, 3]) await world.start(id)
  const from = world.clock.monotonic()
  const again = await world.leader()
  t.comment(`a leader ${Math.round(world.clock.monotonic() - from)} ms after the start of all three`)
  t.ok(world.clock.monotonic() - from < 500, 'a start does not wait for timeouts')
  t.equal(settings(again.image).size, 20)
})

t.test('a lagging follower gets a snapshot, and the log is retained back to the previous snapshot', async (t) => {
  const world = new ReplicaWorld(7, { snapshotBytes: 3000, maxSnapshotChunkBytes: 500, maxFetchBytes: 700 })
  await world.form(3)
  const leader = await world.leader()
  const lagging = world.running.find(({ replica }) => replica !== leader)?.self.id as number
  world.crash(lagging)
  for (let i = 0; i < 300; i++) await finish(world, 'a commit', set(leader, `k${i % 50}`, `value ${i}`))
  const { disk } = world.node(world.leaderId())
  t.ok(
    disk.snapshot !== undefined && disk.startOffset > 0 && disk.startOffset < disk.snapshot.endOffset,
    'entries before the snapshot are kept',
  )
  await world.start(lagging)
  await world.settled(leader)
  t.strictSame([...settings(world.replica(lagging).image)].sort(), [...settings(leader.image)].sort())
  t.strictSame(world.replica(lagging).image.voters, leader.image.voters)
  await world.wipe(lagging)
  let changes = 0
  world.replica(lagging).subscribe((delta) => (changes += delta.configs.size))
  await world.settled(leader)
  t.ok(changes > 0, 'listeners are notified of a snapshot')
  t.ok(world.node(lagging).disk.snapshot !== undefined, 'it came from a snapshot')
  t.strictSame([...settings(world.replica(lagging).image)].sort(), [...settings(leader.image)].sort())
  world.crash(lagging)
  await world.start(lagging)
  await world.settled(leader)
  t.strictSame(
    [...settings(world.replica(lagging).image)].sort(),
    [...settings(leader.image)].sort(),
    'and after a restart from its own disk',
  )
})

t.test('a node with a wiped directory is a new replica, which replaces the old voter', async (t) => {
  const world = new ReplicaWorld(8)
  await world.form(3)
  const leader = await world.leader()
  await finish(world, 'a', set(leader, 'a'))
  const lost = world.running.find(({ replica }) => replica !== leader)?.self as {
    id: number
    directoryId: string
    address: string
  }
  await world.wipe(lost.id)
  const { self } = world.node(lost.id)
  t.not(self.directoryId, lost.directoryId)
  await world.settled(leader)
  assertMatch(t, world.replica(lost.id).status(), { isVoter: false, role: 'follower' })
  t.equal(leader.addVoter(self).kind, 'duplicateVoter')
  t.equal(leader.removeVoter(lost).kind, 'appended')
  t.equal(leader.addVoter(self).kind, 'changePending', 'one change at a time')
  await world.settled(leader)
  t.equal(leader.addVoter(self).kind, 'appended')
  await world.settled(leader)
  assertMatch(t, world.replica(lost.id).status(), { isVoter: true })
  t.equal(leader.image.voters.voters.length, 3)
  const third = [1, 2, 3].find((id) => id !== lost.id && id !== world.leaderId()) as number
  world.crash(third)
  await finish(world, 'b', set(leader, 'b'))
  const { highWatermark, replicas } = leader.status()
  const held = replicas.find(({ key }) => key.id === lost.id)?.fetchOffset ?? -1
  t.ok(held >= highWatermark, 'with the third voter dead, commits depend on the new one')
})

t.test('the quorum grows from one voter to three and shrinks back while committing entries', async (t) => {
  const world = new ReplicaWorld(9)
  await world.form(1)
  const leader = await world.leader()
  let stop = false
  let commits = 0
  const load = (async () => {
    while (!stop) await set(world.activeLeader() as MetadataReplica, `k${commits++}`)
  })()
  for (const id of [2, 3]) {
    await world.join(id)
    await world.clock.until('it is added', () => leader.addVoter(world.node(id).self).kind === 'appended')
    await world.clock.until('it votes', () => world.replica(id).status().isVoter)
  }
  await world.clock.until('the last is committed', () => leader.image.voters.voters.length === 3)
  for (const id of [2, 3])
    await world.clock.until('it is removed', () => leader.removeVoter(world.node(id).self).kind === 'appended')
  await world.clock.until('a single voter again', () => leader.image.voters.voters.length === 1)
  stop = true
  await finish(world, 'the load', load)
  t.ok(commits > 10)
  await world.settled(leader)
  t.equal(settings(world.replica(3).image).size, commits)
})

t.test('a replica with lost entries does not vote until it has fetched them again', async (t) => {
  const world = new ReplicaWorld(10)
  await world.form(3)
  const leader = await world.leader()
  for (let i = 0; i < 30; i++) await finish(world, 'a commit', set(leader, `k${i}`))
  const hurt = world.running.find(({ replica }) => replica !== leader)?.self.id as number
  world.crash(hurt)
  world.node(hurt).disk.holeAt = 10
  const third = [1, 2, 3].find((id) => id !== hurt && id !== world.leaderId()) as number
  const led = world.leaderId()
  world.crash(third)
  world.crash(led)
  await world.start(hurt)
  await world.start(third)
  await world.clock.pass(5000)
  t.equal(world.activeLeader(), undefined, 'it neither votes nor becomes a candidate')
  assertMatch(t, world.replica(hurt).status(), { isRecovering: true })
  t.equal(world.node(hurt).disk.quorumState?.recovering, true)
  await world.start(led)
  const again = await world.leader()
  await world.settled(again)
  await world.clock.until(
    'it reports its recovery',
    () => !world.replica(hurt).status().isRecovering && world.node(hurt).disk.quorumState?.recovering === false,
  )
  t.equal(settings(world.replica(hurt).image).size, 30)
  world.crash([led, third].find((id) => id !== hurt) as number)
  await finish(world, 'more', set(await world.leader(), 'more'))
})

t.test('a replica with lost entries is still marked as recovering when it stores a new epoch', async (t) => {
  const world = new ReplicaWorld(10)
  await world.form(3)
  const leader = await world.leader()
  for (let i = 0; i < 30; i++) await finish(world, 'a commit', set(leader, `k${i}`))
  await world.settled(leader)
  const hurt = world.leaderId()
  world.crash(hurt)
  const { disk } = world.node(hurt)
  const { epoch } = disk.quorumState
  disk.holeAt = 10
  await finish(world, 'a commit in a new epoch', set(await world.leader(), 'later'))
  await world.start(hurt)
  await world.clock.until('it stores the new epoch', () => disk.quorumState.epoch > epoch)
  t.strictSame([disk.entries.length, disk.quorumState.recovering], [10, true])
})

t.test('a single voter with lost entries does not start', async (t) => {
  const world = new ReplicaWorld(11)
  await world.form(1)
  await finish(world, 'a', set(await world.leader(), 'a'))
  world.crash(1)
  world.node(1).disk.holeAt = 1
  await assertRejects(t, world.start(1), { kind: 'corrupt', message: /only voter/ })
})

t.test('a leader with a hung disk still commits with the other voters, and resigns after a while', async () => {
  const world = new ReplicaWorld(12)
  await world.form(3)
  const leader = await world.leader()
  const id = world.leaderId()
  const { store } = world.node(id)
  if (store !== undefined) store.hanging = true
  await finish(world, 'a commit of the other two', set(leader, 'a'))
  await world.clock.until('another leader', () => world.leaderId() !== id && world.leaderId() > 0)
  await finish(world, 'b', set(world.activeLeader() as MetadataReplica, 'b'))
})

t.test('a follower with a hung disk does not delay commits', async (t) => {
  const world = new ReplicaWorld(13)
  await world.form(3)
  const leader = await world.leader()
  const follower = world.running.find(({ replica }) => replica !== leader)
  if (follower?.store !== undefined) follower.store.hanging = true
  for (let i = 0; i < 10; i++) await finish(world, 'a commit', set(leader, `k${i}`))
  await world.clock.pass(5000)
  t.equal(world.activeLeader(), leader)
})

t.test('a failed write stops the node', async (t) => {
  const world = new ReplicaWorld(14)
  await world.form(1)
  const leader = await world.leader()
  world.node(1).store?.failures.push(new StorageError('io', 'Input/output error'))
  t.ok((await finish(world, 'it fails', failureOf(set(leader, 'b')))) instanceof LeadershipLostError)
  assertMatch(t, world.node(1).failures, [{ message: 'Input/output error' }])
  t.equal(leader.propose([{ bytes: setting('c', 'c'), replayed: undefined }]).kind, 'notLeader')
})

t.test('leadership is transferred on request, and before a shutdown', async (t) => {
  const world = new ReplicaWorld(15)
  await world.form(3)
  const leader = await world.leader()
  const from = world.leaderId()
  const to = world.node(from === 3 ? 1 : 3).self
  t.ok(leader.transferLeadership(to))
  await world.clock.until('the successor leads', () => world.leaderId() === to.id, 2000)
  const began = world.clock.monotonic()
  world.replica(to.id).resign()
  await world.clock.until('another leads', () => world.leaderId() > 0 && world.leaderId() !== to.id, 2000)
  t.comment(`another leader ${Math.round(world.clock.monotonic() - began)} ms after one resigned`)
})

t.test('a replica starts from a data directory that has no voter records', async (t) => {
  const world = new ReplicaWorld(16)
  await world.form(1)
  const node = world.node(1)
  world.crash(1)
  node.initialVoters = []
  node.disk.entries = [{ epoch: 3, bytes: setting('old', 'old') }]
  node.disk.quorumState = { epoch: 3, votedFor: 1, votedForDirectory: node.self.directoryId, recovering: false }
  await world.start(1)
  const leader = await world.leader(200)
  t.equal(settings(leader.image).get('old'), 'old')
  t.strictSame(leader.image.voters.voters, [node.self])
})

t.test('an observer finds the quorum by address, and never votes', async (t) => {
  const world = new ReplicaWorld(17)
  await world.form(3)
  const leader = await world.leader()
  await finish(world, 'a', set(leader, 'a'))
  await world.join(9)
  await world.settled(leader)
  assertMatch(t, world.replica(9).status(), { isVoter: false, role: 'follower', leader: { id: world.leaderId() } })
  world.crash(9)
  await world.start(9)
  await world.settled(leader)
  for (const id of [1, 2, 3]) world.crash(id)
  await world.clock.pass(10_000)
  assertMatch(t, world.replica(9).status(), { isVoter: false, role: 'unattached' })
  t.equal(settings(world.replica(9).image).get('a'), 'a', 'its image stays')
})

t.test('Raft messages addressed to another directory id are dropped', async (t) => {
  const world = new ReplicaWorld(18)
  await world.form(3)
  const leader = await world.leader()
  const id = [1, 2, 3].find((one) => one !== world.leaderId()) as number
  const old = world.node(id).self
  await world.wipe(id)
  await world.settled(leader)
  const candidate = world.node(world.leaderId()).self
  const from = { nodeId: candidate.id, directoryId: candidate.directoryId, incarnationId: 'i' }
  const request = { type: 'voteRequest', epoch: 50, preVote: false, position: { offset: 1000, epoch: 49 } } as const
  world.replica(id).message(from, encodeMessage(old, request, noAttachment))
  await world.clock.pass(100)
  t.ok(world.replica(id).status().epoch < 50)
  assertMatch(t, world.warnings, [/the message is addressed to replica/])
  world.replica(id).message(from, encodeMessage(world.node(id).self, request, noAttachment))
  t.equal(world.replica(id).status().epoch, 50)
  t.equal(world.node(id).disk.quorumState?.votedFor, undefined, 'a vote is sent only once it is durable')
  await world.clock.until('the vote is stored', () => world.node(id).disk.quorumState?.votedFor === candidate.id)
  world.crash(id)
  await world.start(id)
  const rival = { nodeId: 7, directoryId: 'seven', incarnationId: 'i' }
  world.replica(id).message(rival, encodeMessage(world.node(id).self, request, noAttachment))
  await world.clock.pass(100)
  t.equal(
    world.node(id).disk.quorumState?.votedFor,
    candidate.id,
    'after a restart there is no second vote in the epoch',
  )
})

t.test('added voters persist across a restart', async (t) => {
  const world = new ReplicaWorld(19)
  await world.form(1)
  const leader = await world.leader()
  for (const id of [2, 3]) {
    await world.join(id)
    await world.clock.until('it is added', () => leader.addVoter(world.node(id).self).kind === 'appended')
    await world.clock.until('that is committed', () => leader.image.voters.voters.length === id)
  }
  await world.settled(leader)
  for (const id of [1, 2, 3]) world.crash(id)
  await world.start(1)
  await world.clock.pass(3000)
  t.equal(world.activeLeader(), undefined, 'the first voter has no majority alone')
  world.crash(1)
  for (const id of [2, 3]) await world.start(id)
  t.equal((await world.leader()).status().voters.length, 3)
})

t.test('a leader with a slow disk takes snapshots only of durable entries', async (t) => {
  const world = new ReplicaWorld(20, { snapshotBytes: 1000 })
  await world.form(3)
  const leader = await world.leader()
  const node = world.node(world.leaderId())
  if (node.store !== undefined) node.store.slowMs = 100
  for (let i = 0; i < 200; i++) await finish(world, 'a commit', set(leader, `k${i}`))
  await world.clock.until('a snapshot', () => node.disk.snapshot !== undefined)
  t.strictSame(node.failures, [])
  t.equal(world.activeLeader(), leader)
})

t.test('a proposal fails if an entry from a later epoch has replaced it', async (t) => {
  const waits = new PendingCommits()
  const log = { highWatermark: 9, leaderEpoch: undefined, epochAt: () => 2 }
  await assertRejects(t, waits.committed(5, 1, log), LeadershipLostError)
  await waits.committed(5, 2, log)
  const later = waits.committed(12, 2, { ...log, leaderEpoch: 2 })
  waits.update({ ...log, highWatermark: 12, leaderEpoch: 2 })
  await later
})

t.test('entries that were truncated after being read ahead are not replayed', async (t) => {
  const disk = emptyDisk()
  const world = new ReplicaWorld(21)
  const store = new SimulatedStore(disk, world.clock, () => 1)
  const cache = new EntryCache(1 << 20)
  const epochs = [1, 1, 1, 1]
  const failures: unknown[] = []
  const deps = {
    store,
    cache,
    turns: new Turns(world.clock),
    epochAt: (at: number) => epochs[at] ?? 0,
    onReplayed: () => undefined,
    onFailure: (error: unknown) => void failures.push(error),
  }
  const applied = new MetadataLoader(deps, emptyImage)
  disk.entries = ['a', 'b', 'c', 'd'].map((name) => ({ epoch: 1, bytes: setting(name, 'old') }))
  applied.commitTo(2)
  await applied.whenReplayed(2).done
  // Another leader replaces the third entry.
  epochs.splice(2, 2, 2)
  disk.entries.splice(2, 2, { epoch: 2, bytes: setting('e', 'new') })
  applied.commitTo(3)
  await applied.whenReplayed(3).done
  t.strictSame(
    [...settings(applied.image)],
    [
      ['a', 'old'],
      ['b', 'old'],
      ['e', 'new'],
    ],
  )
  t.strictSame(failures, [])
})
