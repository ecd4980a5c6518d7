/** Decides which moves may start, and whether a whole plan can be carried out. Pure and deterministic. */
import { enumeration } from '../../common/enumeration.ts'
import { bytes, plural } from '../../common/quantities.ts'
import { partitionKey } from '../topic-partition.ts'
import { availableBytes, type Disks } from './disk-space.ts'
import { addedBrokers, type Move } from './planner.ts'

/** The moves of a plan that have not started, and all reassignments that are in progress. */
export interface MoveQueue {
  readonly pending: readonly Move[]
  readonly running: readonly Move[]
}

/** Whether the moves start together, or each one when its brokers have room for it. */
export type Pace = 'allAtOnce' | 'inBatches'

/** A disk that cannot take the replicas that are waiting for it. */
export interface Shortage {
  readonly broker: number
  readonly neededBytes: number
  readonly availableBytes: number
  readonly freeBytes: number
}

/** A partition below this size is copied in about one round trip, so several such moves count as a single one. */
const smallBytes = 1 << 20
const smallMovesPerMove = 20

/** The space that is left on each disk while moves start and finish. */
class Space {
  readonly #disks: Disks
  readonly #available: Map<number, number>

  constructor(disks: Disks) {
    this.#disks = disks
    this.#available = new Map([...disks].map(([id, disk]) => [id, availableBytes(disk)]))
  }

  available(broker: number): number {
    return this.#available.get(broker) ?? Infinity
  }

  /** Returns the bytes that a move has yet to copy to a broker. */
  needed(move: Move, broker: number): number {
    return Math.max(0, (move.sizeBytes ?? 0) - this.#stored(move, broker))
  }

  fits(move: Move): boolean {
    return addedBrokers(move).every((id) => this.needed(move, id) <= this.available(id))
  }

  start(move: Move): void {
    for (const id of addedBrokers(move)) this.#available.set(id, this.available(id) - this.needed(move, id))
  }

  finish(move: Move): void {
    for (const id of move.before)
      if (!move.replicas.includes(id)) this.#available.set(id, this.available(id) + this.#stored(move, id))
  }

  /** Starts the moves that fit, in order, and returns the others. */
  startFitting(moves: readonly Move[]): readonly Move[] {
    const waiting: Move[] = []
    for (const move of moves) {
      if (this.fits(move)) this.start(move)
      else waiting.push(move)
    }
    return waiting
  }

  #stored(move: Move, broker: number): number {
    return this.#disks.get(broker)?.replicaBytes.get(partitionKey(move)) ?? 0
  }
}

/** Returns the running moves without the copies that a pending move repeats, so that no copy is counted twice. */
function continuing({ pending, running }: MoveQueue): readonly Move[] {
  const added = new Map(pending.map((move) => [partitionKey(move), addedBrokers(move)]))
  return running.map((move) => ({
    ...move,
    replicas: move.replicas.filter((id) => added.get(partitionKey(move))?.includes(id) !== true),
  }))
}

/** Returns the brokers that send or receive the records of a move. The first old replica is taken as the leader. */
function copyingBrokers(move: Move): readonly number[] {
  const added = addedBrokers(move)
  return added.length === 0 ? [] : [...move.before.slice(0, 1), ...added]
}

/** Returns the pending moves that may start now, so that no broker copies more than `maxMoves` partitions at a time. */
export function nextMoves(queue: MoveQueue, disks: Disks, maxMoves: number): readonly Move[] {
  const space = new Space(disks)
  const busy = new Map<number, number>()
  const weight = ({ sizeBytes = 0 }: Move): number => (sizeBytes < smallBytes ? 1 : smallMovesPerMove)
  const start = (move: Move): void => {
    space.start(move)
    for (const id of copyingBrokers(move)) busy.set(id, (busy.get(id) ?? 0) + weight(move))
  }
  for (const move of continuing(queue)) start(move)
  const next: Move[] = []
  for (const move of queue.pending) {
    const isIdle = (id: number): boolean => (busy.get(id) ?? 0) + weight(move) <= maxMoves * smallMovesPerMove
    if (!copyingBrokers(move).every(isIdle) || !space.fits(move)) continue
    start(move)
    next.push(move)
  }
  return next
}

/** Returns the disks that keep the pending moves from finishing. In batches, earlier moves make room for later ones. */
export function shortages(queue: MoveQueue, disks: Disks, pace: Pace): readonly Shortage[] {
  const space = new Space(disks)
  let [batch, waiting] = [continuing(queue), queue.pending]
  for (const move of batch) space.start(move)
  while (pace === 'inBatches' && waiting.length > 0) {
    for (const move of batch) space.finish(move)
    const left = new Set(space.startFitting(waiting))
    batch = waiting.filter((move) => !left.has(move))
    waiting = [...left]
    if (batch.length === 0) break
  }
  const stuck = new Set(waiting)
  return [...disks].flatMap(([broker, { freeBytes }]) => {
    const copies = (moves: readonly Move[]): readonly Move[] =>
      moves.filter((move) => addedBrokers(move).includes(broker))
    const sum = (moves: readonly Move[]): number => moves.reduce((total, move) => total + space.needed(move, broker), 0)
    const incoming = copies(waiting)
    if (incoming.length === 0 || sum(incoming) <= space.available(broker)) return []
    const admitted = sum(copies(queue.pending.filter((move) => !stuck.has(move))))
    const available = Math.max(0, admitted + space.available(broker))
    return { broker, neededBytes: admitted + sum(incoming), availableBytes: available, freeBytes }
  })
}

/** Describes shortages in one sentence each. */
export function shortageText(all: readonly Shortage[]): string {
  const sentences = all.map(
    ({ broker, neededBytes, availableBytes: available, freeBytes }) =>
      `Node ${broker} would receive ${bytes(neededBytes)}, but has room for ${bytes(available)} (${bytes(freeBytes)} of its disk is free, and a tenth of its capacity must stay free).`,
  )
  return sentences.join(' ')
}

/** Returns the moves that leave a partition in fewer racks, unless that follows from its having fewer replicas. */
export function rackLosses(moves: readonly Move[], racks: ReadonlyMap<number, string | null>): readonly Move[] {
  const spread = (ids: readonly number[]): number => new Set(ids.map((id) => racks.get(id) ?? id)).size
  return moves.filter(({ before, replicas }) => spread(replicas) < Math.min(spread(before), replicas.length))
}

/** The maximum number of partitions that a message names. */
const maxNames = 3

/** Completes the sentence "This would …" for moves that leave partitions in fewer racks. */
export function rackLossText(losses: readonly Move[]): string {
  const names = losses.slice(0, maxNames).map(({ topic, partition }) => `${topic}/${partition}`)
  const more = losses.length > maxNames ? [`${losses.length - maxNames} more`] : []
  return `leave ${plural(losses.length, 'partition')} (${enumeration([...names, ...more])}) in fewer racks than before`
}
