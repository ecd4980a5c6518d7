/**
 * Places the replicas of new partitions. Leaders are spread evenly over the brokers, and the replicas of each partition
 * are spread over racks. Fenced brokers are chosen last and never lead. The successors of each leader are spread over
 * the whole cluster, not only within a topic, so that many brokers share the load of a failed one.
 */
import { assert } from '../../common/assert.ts'
import type { NodeId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { mapSteps, type Steps } from '../../common/steps.ts'
import { successorLimit } from '../../common/successor-share.ts'
import type { SuccessorsDraft } from '../metadata/successors.ts'

/** A broker to place replicas on. */
export interface Candidate {
  readonly brokerId: NodeId
  readonly rack: string | undefined
  readonly fenced: boolean
}

/** The number of replicas and leaders of the topic that are assigned to one broker. */
interface Load {
  readonly candidate: Candidate
  /** Position in the round-robin order, which breaks ties. */
  readonly turn: number
  replicas: number
  leaders: number
}

/**
 * Returns the replicas of `partitions` new partitions, each with the leader first. There must be at least
 * `replicationFactor` candidates, and at least one must be unfenced. `start` is a random offset into the round-robin
 * order, so that single-partition topics do not all land on the same broker. The new partitions are added to
 * `successors`.
 */
export function* placeReplicas(
  candidates: readonly Candidate[],
  partitions: number,
  replicationFactor: number,
  start: number,
  successors: SuccessorsDraft,
): Steps<NodeId[][]> {
  assert(
    replicationFactor >= 1 && replicationFactor <= candidates.length,
    `${replicationFactor} replicas on ${candidates.length} brokers`,
  )
  assert(
    candidates.some(({ fenced }) => !fenced),
    'at least one broker must be able to lead',
  )
  const loads = emptyLoads(candidates)
  // All leaders are counted first, so that the followers can even out the replicas of the topic.
  const leaders = yield* mapSteps(Array(partitions).keys(), (partition) => {
    const leader = best(loads, (load) => leaderRank(load, start + partition, loads.length))
    leader.leaders++
    leader.replicas++
    return leader
  })
  return yield* mapSteps(leaders.entries(), ([partition, leader]) => {
    // The followers shift by one position in every round, so that the partitions do not all have the same replicas.
    const from = start + partition + Math.floor(partition / loads.length)
    const counts = successors.of(leader.candidate.brokerId)
    const followers = placeFollowers(loads, leader, replicationFactor - 1, counts, from)
    const replicas = [leader, ...followers].map(({ candidate }) => candidate.brokerId)
    successors.add(replicas)
    return replicas
  })
}

/** Chooses the followers of a partition, the successor first. `counts` has the existing successors of the leader. */
function placeFollowers(
  loads: readonly Load[],
  leader: Load,
  followers: number,
  counts: ReadonlyMap<NodeId, number>,
  from: number,
): Load[] {
  if (followers === 0) return []
  const successions = ({ candidate }: Load): number => counts.get(candidate.brokerId) ?? 0
  const eligible = loads.filter((load) => load !== leader && !load.candidate.fenced && rackMates(load, [leader]) === 0)
  const total = eligible.reduce((sum, load) => sum + successions(load), 1)
  const limit = successorLimit(total, eligible.length)
  const chosen = [leader]
  for (let i = 1; i <= followers; i++) {
    const next = best(loads, (load) =>
      chosen.includes(load)
        ? undefined
        : [
            rackMates(load, chosen),
            Number(load.candidate.fenced),
            // One follower with room for another succession is enough. Otherwise, the balance of the topic comes first.
            Number(i === 1 && successions(load) >= limit),
            load.replicas,
            successions(load),
            distance(load.turn, from + i, loads.length),
          ],
    )
    next.replicas++
    chosen.push(next)
  }
  const placed = chosen.slice(1)
  const successor = best(placed, (load) => [Number(load.candidate.fenced), successions(load)])
  return [successor, ...placed.filter((load) => load !== successor)]
}

/**
 * Adds replicas until each partition has `replicationFactor` of them. Existing replicas stay, and new replicas go to
 * unfenced brokers, of which there must be enough. In each partition that grows, the replica whose broker is the
 * preferred leader of the fewest partitions is moved to the front.
 */
export function addReplicas(
  candidates: readonly Candidate[],
  partitions: readonly (readonly NodeId[])[],
  replicationFactor: number,
): readonly (readonly NodeId[])[] {
  const loads = emptyLoads(candidates)
  const loadsOf = (replicas: readonly NodeId[]): Load[] =>
    replicas.flatMap((id) => loads.find(({ candidate }) => candidate.brokerId === id) ?? [])
  for (const replicas of partitions) {
    for (const load of loadsOf(replicas)) load.replicas++
    for (const load of loadsOf(replicas.slice(0, 1))) load.leaders++
  }
  return partitions.map((replicas, partition) => {
    if (replicas.length >= replicationFactor) return replicas
    const chosen = loadsOf(replicas)
    const assigned = [...replicas]
    while (assigned.length < replicationFactor) {
      const next = best(loads, (load) =>
        load.candidate.fenced ? undefined : followerRank(load, chosen, partition + assigned.length, loads.length),
      )
      next.replicas++
      chosen.push(next)
      assigned.push(next.candidate.brokerId)
    }
    for (const load of loadsOf(replicas.slice(0, 1))) load.leaders--
    const first = best(loads, (load) =>
      chosen.includes(load) && !load.candidate.fenced ? [load.leaders, chosen.indexOf(load)] : undefined,
    )
    first.leaders++
    return [first.candidate.brokerId, ...assigned.filter((id) => id !== first.candidate.brokerId)]
  })
}

function emptyLoads(candidates: readonly Candidate[]): Load[] {
  return interleavedByRack(candidates).map((candidate, turn) => ({ candidate, turn, replicas: 0, leaders: 0 }))
}

/**
 * Orders the brokers so that neighbors are in different racks: the first broker of each rack, then the second, and so
 * on.
 */
function interleavedByRack(candidates: readonly Candidate[]): Candidate[] {
  const racks = new Map<string, Candidate[]>()
  for (const candidate of [...candidates].sort((a, b) => a.brokerId - b.brokerId)) {
    addTo(racks, candidate.rack ?? '', candidate)
  }
  const columns = [...racks.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, members]) => members)
  const rows = Math.max(...columns.map((members) => members.length))
  return Array.from({ length: rows }, (_, row) => columns.flatMap((members) => members[row] ?? [])).flat()
}

/** A rank, compared lexicographically, where the lowest wins. Undefined excludes the broker. */
type Rank = readonly number[] | undefined

const distance = (turn: number, from: number, count: number): number => (((turn - from) % count) + count) % count

function leaderRank({ candidate, turn, leaders }: Load, from: number, count: number): Rank {
  return candidate.fenced ? undefined : [leaders, distance(turn, from, count)]
}

function followerRank(load: Load, chosen: readonly Load[], from: number, count: number): Rank {
  return chosen.includes(load) ? undefined : [rackMates(load, chosen), load.replicas, distance(load.turn, from, count)]
}

function rackMates({ candidate: { rack } }: Load, chosen: readonly Load[]): number {
  return rack === undefined ? 0 : chosen.filter((other) => other.candidate.rack === rack).length
}

function best(loads: readonly Load[], rankOf: (load: Load) => Rank): Load {
  let least: { readonly load: Load; readonly rank: readonly number[] } | undefined
  for (const load of loads) {
    const rank = rankOf(load)
    if (rank !== undefined && (least === undefined || isLess(rank, least.rank))) least = { load, rank }
  }
  assert(least !== undefined, 'a broker must be left for the next replica')
  return least.load
}

function isLess(a: readonly number[], b: readonly number[]): boolean {
  for (const [i, value] of a.entries()) {
    const other = b[i] ?? 0
    if (value !== other) return value < other
  }
  return false
}
