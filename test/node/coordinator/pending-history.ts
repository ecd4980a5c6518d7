/**
 * A random history of transactional and plain commits, with coordinators that crash and lose the unreplicated end of
 * the log. The expected offsets are computed from the log with Kafka's rule, in which the later record wins.
 */
import { deepStrictEqual } from 'node:assert'
import { decodeRecord } from '../../../lib/node/broker/groups/record-codec.ts'
import { assert } from '../../../lib/common/assert.ts'
import { type ProducerId, zeroUuid } from '../../../lib/common/ids.ts'
import type { Shard } from '../../../lib/node/coordinator/groups/shard-types.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { compacted, ShardWorld } from './shard-world.ts'

const groups = ['g', 'h']
const partitions = [0, 1, 2]
const producers = [1, 2, 3]

/** Runs a history. Throws if the offsets after any step differ from the ones computed from the log. */
export function runPendingHistory(seed: number, steps = 150): void {
  const random = seeded(seed)
  const world = new ShardWorld({ offsetsRetentionMs: Number.MAX_SAFE_INTEGER })
  world.keepsSteps = false
  world.isReplicated = random.below(2) === 0
  world.topic('a', partitions.length)
  for (let step = 0; step < steps; step++) {
    act(world, random, step)
    for (const log of [world.log, compacted(world.log, random.below(world.log.length + 1))])
      deepStrictEqual(stateOf(world, world.replayed(log)), expected(world), 'a new coordinator differs from the log')
    deepStrictEqual(stateOf(world, world.shard), expected(world), 'the coordinator differs from the log')
  }
}

function act(world: ShardWorld, random: Seeded, step: number): void {
  const groupId = random.pick(groups)
  const producerId = random.pick(producers)
  const dice = random.below(100)
  const offsets = partitions
    .filter(() => random.below(2) === 0)
    .map((partition) => ({ topicId: zeroUuid, topic: 'a', partition, offset: step, leaderEpoch: -1, metadata: '' }))
  const outside = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    offsets,
    apiVersion: 5,
  }
  if (dice < 40) world.send('txnOffsetCommit', { ...outside, transactionalId: 't', producerId, producerEpoch: 0 })
  else if (dice < 55) world.send('offsetCommit', { ...outside, retentionTimeMs: -1 })
  else if (dice < 70) world.endTransaction(producerId, random.below(3) === 0 ? 'abort' : 'commit')
  else if (dice < 74) world.send('offsetDelete', { groupId, partitions: offsets })
  else if (dice < 76) deleteGroup(world, groupId)
  else if (dice < 78) deleteTopic(world)
  else if (dice < 84) world.compactLog()
  else if (dice < 90) world.commitLog(random.pick(world.ends))
  else world.reload(random.pick(world.ends))
  world.pass(1)
}

function deleteGroup(world: ShardWorld, groupId: string): void {
  world.send('deleteGroup', { groupId })
  world.pass(1)
  const left = Object.keys(expected(world)).filter((place) => place.startsWith(`${groupId}/`))
  assert(left.length === 0, `a deleted group has offsets: ${left.join()}`)
}

function deleteTopic(world: ShardWorld): void {
  world.deleteTopics('a')
  world.pass(1)
  world.topic('a', partitions.length)
}

/** `group/partition`: the offset, or `unstable`. */
type State = Readonly<Record<string, number | string>>

function stateOf(world: ShardWorld, shard: Shard): State {
  const state: Record<string, number | string> = {}
  for (const groupId of groups) {
    for (const requireStable of [false, true]) {
      const topics = [{ topic: 'a', partitions }]
      const fetch = { groupId, memberId: null, memberEpoch: -1, topics, requireStable }
      for (const { partition, offset, error } of world.peek('offsetFetch', fetch, shard).topics[0]?.partitions ?? [])
        if (offset >= 0 || error !== 'NONE')
          state[`${groupId}/${partition}${requireStable ? ' stable' : ''}`] = error === 'NONE' ? offset : 'unstable'
    }
  }
  return state
}

interface Stored {
  readonly at: number
  readonly offset: number
  /** False if the offset belongs to a deleted topic with the same name. */
  readonly isOfTopic: boolean
}

/**
 * Applies Kafka's rule: a commit marker activates a pending offset, unless the current offset is from a later record.
 */
function expected({ log, context: { topics } }: ShardWorld): State {
  const valid = new Map<string, Stored>()
  const pending = new Map<ProducerId, Map<string, Stored>>()
  log.forEach(({ key, value, producerId, outcome }, index) => {
    if (producerId !== undefined && outcome !== undefined) {
      for (const [place, stored] of pending.get(producerId) ?? [])
        if (outcome === 'commit' && stored.at > (valid.get(place)?.at ?? -1)) valid.set(place, stored)
      pending.delete(producerId)
      return
    }
    const read = decodeRecord(key, value)
    assert(read.kind === 'record', 'the log has an unknown record')
    if (read.record.kind !== 'offsetCommit') return
    const place = `${read.record.groupId}/${read.record.partition}`
    if (read.record.value === null) {
      valid.delete(place)
      for (const byPartition of pending.values()) byPartition.delete(place)
      return
    }
    const { offset, topicId } = read.record.value
    const stored = { at: index, offset, isOfTopic: topicId === topics.topicId('a') }
    if (producerId === undefined) valid.set(place, stored)
    else pending.set(producerId, new Map(pending.get(producerId)).set(place, stored))
  })
  const state: Record<string, number | string> = {}
  for (const [place, { offset, isOfTopic }] of valid) if (isOfTopic) state[place] = state[`${place} stable`] = offset
  for (const byPartition of pending.values())
    for (const place of byPartition.keys()) state[`${place} stable`] = 'unstable'
  return state
}
