/**
 * Three replicas with real disks: commits, restarts and snapshots, with timings reported as TAP comments.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { openReplica } from '../../../lib/node/quorum/replica.ts'
import type { MetadataReplica } from '../../../lib/node/quorum/replica-types.ts'
import type { Logger } from '../../../lib/common/deps.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import type { Peers } from '../../../lib/node/rpc/types.ts'
import type { Voter } from '../../../raft/replica.ts'
import { openStore } from '../../../storage/open.ts'
import type { Store } from '../../../storage/types.ts'
import { pacedClock } from '../../support/clock.ts'
import { until } from '../../support/waiting.ts'
import { set, settings } from './replica-world.ts'
import { Turns } from '../../../lib/io/turns.ts'

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {}, fatal() {}, child: () => silent }
const commits = 200
const voters: readonly Voter[] = [1, 2, 3].map((id) => ({ id, directoryId: `directory-${id}`, address: `n${id}:1` }))

interface Node {
  readonly replica: MetadataReplica
  readonly store: Store
}

const folder = mkdtempSync(join(tmpdir(), 'samsa-replicas-'))
const nodes = new Map<number, Node>()

function peersOf(self: Voter): Peers {
  return {
    send: (to, _, payload) => {
      setImmediate(() =>
        nodes
          .get(to.nodeId)
          ?.replica.message({ nodeId: self.id, directoryId: self.directoryId, incarnationId: 'i' }, payload),
      )
    },
    request: () => Promise.reject(new Error('unexpected request')),
    isConnected: () => true,
  }
}

const fatal = (error: Error): void => {
  throw error
}

async function start(self: Voter): Promise<void> {
  const directory = join(folder, String(self.id))
  const store = await openStore({ directory, clock: systemClock, logger: silent, onFailure: fatal })
  const deps = {
    store: store.metadata,
    peers: peersOf(self),
    clock: pacedClock(),
    turns: new Turns(systemClock),
    random: systemRandom,
    logger: silent,
    onFailure: fatal,
  }
  const replica = await openReplica(
    {
      self,
      epochId: 1,
      clusterId: 'c',
      initialVoters: voters,
      bootstrap: [],
      snapshotBytes: 2 << 20,
      checksInvariants: true,
    },
    deps,
  )
  nodes.set(self.id, { replica, store })
}

async function stop(id: number): Promise<void> {
  const node = nodes.get(id)
  nodes.delete(id)
  await node?.replica.close()
  await node?.store.close()
}

const leader = (): Promise<MetadataReplica> =>
  until('a leader', () => [...nodes.values()].find(({ replica }) => replica.status().isActive)?.replica)

/** Keeps the process alive, because the clock's timers do not. */
const alive = setInterval(() => undefined, 1000)

t.teardown(() => {
  clearInterval(alive)
  rmSync(folder, { recursive: true })
})

t.test('three replicas commit entries on real disks', async (t) => {
  const opened = performance.now()
  await Promise.all(voters.map(start))
  const first = await leader()
  t.comment(`a leader ${Math.round(performance.now() - opened)} ms after three fresh stores were opened`)
  const times: number[] = []
  for (let i = 0; i < commits; i++) {
    const from = performance.now()
    await set(first, `k${i % 100}`)
    times.push(performance.now() - from)
  }
  times.sort((a, b) => a - b)
  const at = (part: number): string => (times[Math.floor(part * (times.length - 1))] as number).toFixed(1)
  t.comment(`${commits} commits one after another: median ${at(0.5)} ms, 99th percentile ${at(0.99)} ms`)
  const before = performance.now()
  const entries = commits * 20
  for (let i = 0; i < entries;) {
    const end = i + 500
    const burst: Promise<number>[] = []
    for (; i < end && i < entries; i++) burst.push(set(first, `k${i % 100}`))
    await Promise.all(burst)
  }
  t.comment(
    `${entries} entries, 500 at a time: ${Math.round(entries / ((performance.now() - before) / 1000))} entries/s`,
  )
  const end = first.status().logEndOffset
  for (const { id } of voters) await stop(id)
  const again = performance.now()
  for (const voter of voters) await start(voter)
  const second = await leader()
  t.comment(`a leader ${Math.round(performance.now() - again)} ms after the restart of all, ${end} entries in the log`)
  t.equal(settings(second.image).size, 100)
  for (const { replica } of nodes.values()) await until('all replayed', () => replica.image.endOffset > end)
})

t.test('every replica takes a snapshot of 10,000 partitions', async (t) => {
  const active = await leader()
  const none: number[] = []
  const lists = { elr: none, lastKnownElr: none, addingReplicas: none, removingReplicas: none }
  const empty = { replicas: [1, 2, 3], isr: [1], leader: 1, leaderEpoch: 0, partitionEpoch: 0, ...lists }
  for (let topic = 0; topic < 1000; topic++) {
    const topicId = `topic-${String(topic).padStart(16, '0')}`
    const partitions = Array.from(
      { length: 10 },
      (_, partition) => ({ type: 'partition', topicId, partition, ...empty }) as const,
    )
    const proposed = active.propose([
      {
        bytes: encodeRecords([{ type: 'topic', topicId, name: `topic-${topic}` }, ...partitions]),
        replayed: undefined,
      },
    ])
    if (proposed.kind !== 'appended') throw new Error('not the leader')
    if (topic % 100 === 99) await active.committed(proposed.baseOffset + 1, proposed.epoch)
  }
  t.equal(active.image.topicsById.size, 1000)
  t.ok((await snapshotOfAll(active)) > 300_000, 'the snapshot is large enough to hold the partitions')
  for (const { id } of voters) await stop(id)
})

/** Proposes entries until every node has a snapshot with all topics. */
async function snapshotOfAll(active: MetadataReplica): Promise<number> {
  const padding = 'x'.repeat(30_000)
  for (let i = 0; ; i++) {
    await set(active, `padding${i % 2}`, padding)
    // Reading snapshots takes time, too.
    if (i % 32 !== 0) continue
    const snapshots = await Promise.all([...nodes.values()].map(({ store }) => store.metadata.latestSnapshot()))
    if (snapshots.every((snapshot) => (snapshot?.bytes.length ?? 0) > 300_000)) return snapshots[0]?.bytes.length ?? 0
    if (i > 500) throw new Error('no snapshot was taken')
  }
}
