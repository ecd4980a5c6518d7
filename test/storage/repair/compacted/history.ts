/**
 * One history of two or three replicas of a compacted, transactional partition. The replicas lag, compact, purge and
 * restart independently. Every replica is then corrupted, but no offset on all of them, and they repair each other.
 */
import { deepStrictEqual } from 'node:assert'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { planRequestedCleaning } from '../../../../lib/node/broker/cleanup/cleaning-plan.ts'
import { lastStableOffset } from '../../../../lib/node/broker/transactions/last-stable-offset.ts'
import { StorageError } from '../../../../storage/types.ts'
import { range } from '../../../support/range.ts'
import type { Seeded } from '../../../support/seed.ts'
import { drain } from '../../stores.ts'
import { drawCorruption } from './corruption.ts'
import { deleteRetentionMs, Replica } from './replica.ts'
import { type Entry, Writer } from './writer.ts'

/** How the replicas became sound again, or that they could not. */
export type Outcome = 'repaired in place' | 'needed a whole copy' | 'needed an operator'

export class History {
  readonly #random: Seeded
  readonly #count: (event: string) => void
  readonly #writer = new Writer()
  #replicas: readonly Replica[] = []
  #leader: Replica
  #producers = [1, 2, 3]
  /** The batches that each replica had before the last corruption. */
  #before = new Map<Replica, readonly Buffer[]>()
  /** In half of the histories, `delete.retention.ms` passes between most rounds of compaction. */
  readonly purgesOften: boolean

  constructor(random: Seeded, count: (event: string) => void) {
    this.#random = random
    this.#count = count
    this.purgesOften = random.below(2) === 1
  }

  async run(): Promise<Outcome> {
    this.#replicas = await Promise.all(range(2 + this.#random.below(2)).map(() => new Replica().open()))
    this.#leader = this.#replicas[0]
    for (const replica of this.#replicas) await replica.empty(0)
    try {
      let outcome: Outcome = 'repaired in place'
      for (let left = 2; left > 0; left--) {
        for (let steps = 40 + this.#random.below(80); steps > 0; steps--) await this.#step()
        const result = await this.#corruptAndRepair()
        if (result === 'needed an operator') return result
        if (result === 'needed a whole copy') outcome = result
        await this.#check('after the repair')
      }
      await this.#purgeEverything()
      await this.#check('after compaction has purged all tombstones')
      return outcome
    } finally {
      for (const { store } of this.#replicas) await store.close()
    }
  }

  async #step(): Promise<void> {
    const [random, writer] = [this.#random, this.#writer]
    const [choice, replica] = [random.below(100), random.pick(this.#replicas)]
    writer.now += deleteRetentionMs / (this.purgesOften ? 4 : 100)
    if (choice < 72) await this.#write()
    else if (choice < 86) await this.#compact(replica)
    else if (choice < 92) await drain(replica.store)
    else if (choice < 94) await (random.below(2) === 0 ? replica.restart() : replica.crash())
    else if (choice < 97) replica.log.producers.expire(writer.now - deleteRetentionMs)
    else if (choice < 99) await this.#elect(replica)
    else await this.#deleteRecords()
  }

  async #write(): Promise<void> {
    const [random, writer] = [this.#random, this.#writer]
    const id = random.pick([undefined, ...this.#producers])
    const entry = (i: number): Entry => [
      `key ${random.below(random.pick([8, 200]))}`,
      random.below(4) === 0 ? null : `value ${writer.endOffset + i}`.padEnd(random.below(60), '.'),
    ]
    const ends = writer.open.has(id) && random.below(3) > 0
    const batch = ends
      ? writer.marker(id, random.pick(['commit', 'commit', 'abort']))
      : writer.data(range(1 + random.below(4)).map(entry), id)
    if (ends && random.below(4) === 0) this.#producers = this.#producers.map((other) => other + (other === id ? 3 : 0))
    await this.#leader.log.append([batch])
    if (random.below(10) === 0) this.#leader.log.roll()
    // The last follower often lags, so it also copies batches that the leader has compacted.
    const followers = this.#replicas.filter((replica) => replica !== this.#leader)
    for (const follower of followers)
      if (follower !== followers.at(-1) || random.below(3) === 0) await this.#fetch(follower)
    this.#commit(this.#leader)
  }

  #commit(replica: Replica): void {
    replica.highWatermark = replica.log.logEndOffset
    replica.log.replicated(replica.highWatermark)
  }

  /** Copies what a follower lacks. Like a real follower, it starts over if it may have missed a tombstone. */
  async #fetch(follower: Replica): Promise<void> {
    const [{ log }, leader] = [follower, this.#leader]
    if (log.logEndOffset < Math.max(leader.log.purgedTo, leader.log.logStartOffset))
      await follower.empty(leader.log.logStartOffset)
    const batches = await leader.batches(log.logEndOffset)
    if (batches.length > 0) await log.append(batches)
    this.#commit(follower)
  }

  async #elect(replica: Replica): Promise<void> {
    await this.#fetch(replica)
    this.#leader = replica
    this.#writer.leaderEpoch++
  }

  async #deleteRecords(): Promise<void> {
    const firstOpen = Math.min(...[...this.#writer.open.values()].flat())
    const ends = this.#replicas.map(({ log }) => log.logEndOffset)
    const offset = Math.min(this.#leader.log.logStartOffset + this.#random.below(12), firstOpen, ...ends)
    for (const { log } of this.#replicas) await log.deleteTo(offset)
  }

  /** Compacts a replica up to one of the last batches below its last stable offset. */
  async #compact(replica: Replica, onStep?: () => Promise<void> | undefined): Promise<void> {
    const { log } = replica
    const stable = lastStableOffset(log, replica.highWatermark)
    const ends = this.#writer.ends.filter((end) => end > log.cleanedTo && end <= stable).slice(-10)
    const mayPurge = this.#replicas.every((other) => other.log.logEndOffset >= stable)
    if (ends.length > 0) await replica.compact({ to: this.#random.pick(ends), now: this.#writer.now, mayPurge, onStep })
  }

  /** Starts a compaction that pauses after a few steps. The result resumes it. */
  async #pausedCompaction(replica: Replica): Promise<() => Promise<void>> {
    let [steps, pause, resume] = [this.#random.below(8), () => undefined, () => undefined]
    const [paused, resumed] = [new Promise((done) => (pause = done)), new Promise((done) => (resume = done))]
    const round = this.#compact(replica, () => (steps-- > 0 ? undefined : (pause(), resumed))).catch((error) => {
      if (!(error instanceof StorageError)) throw error
    })
    await Promise.race([paused, round])
    return () => (resume(), round)
  }

  async #corruptAndRepair(): Promise<Outcome> {
    const [random, replicas] = [this.#random, this.#replicas]
    // The leader's newest records may have no other copy yet, so one follower catches up.
    await this.#fetch(replicas.find((replica) => replica !== this.#leader))
    for (const { store } of replicas) if (random.below(4) > 0) await drain(store)
    const resumptions = []
    for (const replica of replicas) if (random.below(3) === 0) resumptions.push(await this.#pausedCompaction(replica))
    await this.#corrupt()
    if (random.below(10) === 0) await this.#deleteRecords()
    await this.#repair(resumptions)
    await this.#checkSurvival()
    const sound = replicas.filter(({ isSound }) => isSound)
    const leader = sound.find(({ log }) => log.logEndOffset === this.#writer.endOffset)
    if (sound.length < replicas.length) await this.#explain(leader === undefined ? 'operator' : 'whole copy')
    if (leader === undefined) return 'needed an operator'
    this.#leader = leader
    this.#writer.leaderEpoch++
    for (const replica of replicas) {
      if (!replica.isSound) await replica.empty(leader.log.logStartOffset)
      await replica.log.deleteTo(leader.log.logStartOffset)
      await this.#fetch(replica)
    }
    return sound.length === replicas.length ? 'repaired in place' : 'needed a whole copy'
  }

  async #corrupt(): Promise<void> {
    const [random, replicas] = [this.#random, this.#replicas]
    const lost = new Map(replicas.map((replica) => [replica, new Set<number>()]))
    const hasOffset = (replica: Replica, base: number) =>
      base < replica.log.logEndOffset && !lost.get(replica).has(base)
    for (const replica of replicas) await replica.store.logs.flush()
    for (const replica of replicas) this.#before.set(replica, await replica.batches())
    const needsRestart = new Set<Replica>()
    for (const replica of [...replicas, ...replicas.filter(() => random.below(2) === 0)])
      for (let attempts = 30; attempts > 0; attempts--) {
        const { kind, bases, apply } = await drawCorruption(replica, this.#before.get(replica), random)
        const hasCopy = (base: number) => replicas.some((other) => other !== replica && hasOffset(other, base))
        if (bases.length === 0 || !bases.every(hasCopy)) continue
        for (const base of bases) lost.get(replica).add(base)
        if (kind === 'segment file') needsRestart.add(replica)
        this.#count(`corruption: ${kind}`)
        await apply()
        break
      }
    if (replicas.some((replica) => lost.get(replica).size === 0))
      this.#count('a replica was spared, because it had the only copies')
    for (const replica of replicas) {
      if (needsRestart.has(replica) || random.below(3) === 0) await replica.crash()
      await replica.verify()
    }
  }

  /** Repairs the replicas in turns, for as long as that has an effect. The first turn may end in a crash.
   * Paused compactions continue after it. */
  async #repair(resumptions: readonly (() => Promise<void>)[]): Promise<void> {
    const [random, replicas] = [this.#random, this.#replicas]
    const state = () => JSON.stringify(replicas.map(({ log }) => [log.corruptRanges, log.isDamaged, log.cleanedTo]))
    for (let [turn, before] = [0, '']; turn < 3 || before !== state(); turn++) {
      before = state()
      if (turn === 1) for (const resume of resumptions) await resume()
      for (const replica of replicas) {
        const others = replicas.filter((other) => other !== replica)
        const [{ cleanedTo, purgedTo }, crashes] = [replica.log, turn === 0 && random.below(3) === 0]
        await replica.repairFrom(
          random.below(2) === 0 ? others : others.reverse(),
          crashes ? random.below(8) : Infinity,
        )
        if (replica.log.cleanedTo < cleanedTo) this.#count('a repair used a less compacted source')
        if (replica.log.purgedTo > purgedTo) this.#count('a repair used a source that had purged more')
        if (crashes) await replica.crash()
        await replica.verify()
        if (turn > 0) await this.#compactOnRequest(replica)
      }
    }
  }

  async #compactOnRequest(replica: Replica): Promise<void> {
    const { log, highWatermark, requestedCleanTo } = replica
    const limits = { cleanedTo: log.cleanedTo, lastStableOffset: lastStableOffset(log, highWatermark) }
    const plan = planRequestedCleaning(limits, requestedCleanTo)
    if (plan === undefined || !replica.isSound) return
    this.#count('a source was compacted on request')
    await replica.compact({ to: plan.to, now: this.#writer.now, mayPurge: false })
  }

  /** Counts why the replicas could not repair each other in place. */
  async #explain(consequence: string): Promise<void> {
    const isCorrupt = ({ log }: Replica, batch: Buffer) =>
      log.corruptRanges.some(
        ({ from, to }) => from < recordBatch.nextOffset(batch) && to > recordBatch.baseOffset(batch),
      )
    const intact = this.#replicas.flatMap((replica) =>
      this.#before.get(replica).filter((batch) => !isCorrupt(replica, batch)),
    )
    const needed = this.#replicas.flatMap((replica) =>
      this.#before.get(replica).filter((batch) => isCorrupt(replica, batch)),
    )
    const hasCopies = needed.every((batch) => intact.some((other) => other.equals(batch)))
    const reason = hasCopies ? 'every batch had an equal copy' : 'a batch had no equal copy'
    this.#count(`${consequence} with ${this.#replicas.length} replicas: ${reason}`)
  }

  async #purgeEverything(): Promise<void> {
    const writer = this.#writer
    for (const id of [...writer.open.keys()]) await this.#leader.log.append([writer.marker(id, 'commit')])
    for (let left = 2; left > 0; left--) {
      writer.now += deleteRetentionMs
      await this.#leader.log.append([writer.data([['last', `value ${left}`]])])
      for (const replica of this.#replicas) await this.#fetch(replica)
      for (const replica of this.#replicas) await replica.compact({ to: writer.endOffset, now: writer.now })
    }
  }

  /** Checks that some replica can still read the latest value of each key, even if no replica is sound. */
  async #checkSurvival(): Promise<void> {
    const readable = new Set((await Promise.all(this.#replicas.map((replica) => replica.readableValues()))).flat())
    const { table } = this.#writer.view(Math.max(...this.#replicas.map(({ log }) => log.logStartOffset)))
    deepStrictEqual({ lost: Object.values(table).filter((value) => !readable.has(value)) }, { lost: [] })
  }

  async #check(when: string): Promise<void> {
    const writer = this.#writer
    for (const [index, replica] of this.#replicas.entries()) {
      const where = { when, replica: index }
      const expected = { ...where, ...writer.view(replica.log.logStartOffset) }
      for (const source of ['indexes', 'markers'] as const)
        deepStrictEqual({ ...where, ...(await replica.view(source)) }, expected)
      for (const id of writer.open.keys())
        deepStrictEqual(replica.log.producers.get(id).batches.at(-1).lastSequence + 1, writer.sequences.get(id))
      deepStrictEqual({ ...where, faults: await replica.verify() }, { ...where, faults: [] })
    }
  }
}
