/**
 * Random histories of one share partition. Members acquire and acknowledge records while leaders change, and writes to
 * the coordinator are delayed, reordered and repeated. Every step is compared with the model.
 */
import { deepStrictEqual, equal, ok } from 'node:assert'
import { DeliveryState } from '../../../../lib/node/coordinator/share/delivery/delivery-state.ts'
import { type Seeded, seeded } from '../../../support/seed.ts'
import { Model } from './model.ts'
import { Coordinator, offsetsOf } from './stage.ts'

const members = ['a', 'b', 'c']

class History {
  /** How often each interesting case occurred. */
  readonly seen = {
    isolated: 0,
    skipped: 0,
    refused: 0,
    fenced: 0,
    redelivered: 0,
    archived: 0,
    expired: 0,
    suspects: 0,
  }
  readonly #random: Seeded
  readonly #rules
  readonly #batches = []
  readonly #coordinator = new Coordinator()
  readonly #model: Model
  /** The writes in flight, with the accepted offsets that each of them would confirm. */
  readonly #writes = []
  readonly #confirmed = new Set<number>()
  /** The offsets that were accepted, acknowledged as gaps or dead-lettered, whether or not that was stored. */
  readonly #handled = new Set<number>()
  #accepted: number[] = []
  #delivery: DeliveryState
  #leaderEpoch = 0
  #logStart = 0
  #nowMs = 0

  constructor(seed: number) {
    const random = (this.#random = seeded(seed))
    this.#rules = {
      lockDurationMs: 100,
      deliveryLimit: 2 + random.below(6),
      maxLocks: 4 + random.below(40),
      allowsRenewal: true,
    }
    this.#model = new Model(this.#rules)
    for (let offset = 0; offset < 150;) {
      const firstOffset = offset + (random.below(8) === 0 ? 1 + random.below(5) : 0)
      offset = firstOffset + 1 + random.below(random.pick([1, 4, 12]))
      this.#batches.push({ firstOffset, lastOffset: offset - 1, isHidden: random.below(10) === 0 })
    }
    this.#coordinator.call('create', { stateEpoch: 7, startOffset: -1 })
    this.#failOver()
  }

  run(): void {
    const steps = [
      [30, () => this.#acquire(this.#random.pick(members))],
      [35, () => this.#acknowledge(this.#random.pick(members))],
      [8, () => this.#write()],
      [10, () => this.#deliverWrite()],
      [5, () => this.#wait(this.#random.below(70))],
      [2, () => this.#endSession(this.#random.pick(members))],
      [4, () => this.#archive()],
      [2, () => this.#failOver()],
      [1, () => this.#deleteRecords()],
    ].flatMap(([weight, step]) => Array(weight).fill(step))
    for (let step = 0; step < 300; step++) this.#compared(this.#random.pick(steps))
    this.#drain()
  }

  #compared(step: () => void): void {
    const [versionBefore, before, delivery] = [this.#delivery.version, this.#delivery.progress(), this.#delivery]
    step()
    const { stateBatches, ...progress } = this.#delivery.progress()
    const batches = stateBatches.flatMap((batch) =>
      offsetsOf(batch).map((offset) => [offset, batch.deliveryState, batch.deliveryCount, batch.excusedCount]),
    )
    deepStrictEqual({ ...progress, batches }, this.#model.stored())
    equal(this.#delivery.nextFetchOffset(this.#rules), this.#model.nextFetchOffset())
    const deadlines = [...this.#model.entries.values()]
      .filter(({ status }) => status === 'acquired')
      .map(({ deadlineMs }) => deadlineMs)
    equal(this.#delivery.nextExpiryMs ?? Infinity, Math.min(...deadlines))
    if (delivery === this.#delivery && delivery.version === versionBefore)
      deepStrictEqual(delivery.progress(), before, 'the progress changed without a new version')
  }

  #acquire(member: string): void {
    const random = this.#random
    const next = this.#delivery.nextFetchOffset(this.#rules)
    if (next === undefined) return
    // A read from the disk may have begun before other members acquired or finished some of its records.
    const from = Math.max(0, next - (random.below(4) === 0 ? random.below(10) : 0))
    const batches = this.#batches.filter(({ lastOffset }) => lastOffset >= from).slice(0, 1 + random.below(8))
    const request = {
      from,
      batches,
      maxRecords: 1 + random.below(12),
      isExact: random.below(2) === 0,
      hasOtherRecords: random.below(8) === 0,
      isShared: member !== 'a' && random.below(4) > 0,
    }
    const { acquired, skipped, isIsolated } = this.#delivery.acquire(member, request, this.#rules, this.#nowMs)
    const taken = acquired.flatMap((range) => offsetsOf(range).map((offset) => [offset, range.deliveryCount]))
    deepStrictEqual(taken, this.#model.acquire(member, request, this.#nowMs))
    for (const [offset, count] of taken) {
      ok(!this.#confirmed.has(offset), `offset ${offset} was delivered after its acceptance was confirmed`)
      const { excused } = this.#model.entry(offset)
      this.seen.suspects += Number(excused >= 2)
      ok(excused <= 2 && count - excused <= this.#rules.deliveryLimit, `offset ${offset} was delivered ${count} times`)
      this.seen.redelivered += Number(count > 1)
    }
    this.seen.isolated += Number(isIsolated)
    this.seen.skipped += skipped.length
  }

  #acknowledge(
    member: string,
    types = ['accept', 'accept', 'release', 'release', 'release', 'reject', 'renew', 'gap'],
  ): void {
    const random = this.#random
    const held = [...this.#model.entries]
      .filter(([, entry]) => entry.member === member)
      .map(([offset]) => offset)
      .sort((a, b) => a - b)
    const isWrong = types.length > 1 && random.below(8) === 0
    const acks = []
    for (const offset of isWrong
      ? [Math.max(0, this.#model.start - 3 + random.below(25))]
      : held.slice(random.below(2))) {
      const last = acks.at(-1)
      if (last?.lastOffset === offset - 1 && random.below(5) > 0) last.lastOffset = offset
      else
        acks.push({
          firstOffset: offset,
          lastOffset: offset + (isWrong ? random.below(3) : 0),
          type: random.pick(types),
          deliveryCount: member === 'b' ? this.#model.entry(offset).count : undefined,
        })
    }
    if (acks.length > 0 && types.length > 1 && random.below(20) === 0)
      acks.push({ ...acks.at(-1), firstOffset: acks.at(-1).lastOffset })
    const { start } = this.#model
    const refusal = this.#delivery.acknowledge(member, acks, this.#rules, this.#nowMs)
    equal(refusal?.error ?? 'NONE', this.#model.acknowledge(member, acks, this.#nowMs))
    if (refusal !== undefined) return void this.seen.refused++
    for (const ack of acks) {
      const offsets = offsetsOf(ack).filter((offset) => offset >= start)
      if (ack.type === 'accept') this.#accepted.push(...offsets)
      if (ack.type === 'accept' || ack.type === 'gap') for (const offset of offsets) this.#handled.add(offset)
    }
  }

  #write(): void {
    const state = { ...this.#delivery.progress(), stateEpoch: 7, leaderEpoch: this.#leaderEpoch }
    this.#writes.push({ state, accepted: [...this.#accepted] })
  }

  #deliverWrite(): void {
    if (this.#writes.length === 0) return
    const index = this.#random.below(this.#writes.length)
    const [{ state, accepted }] = this.#random.below(3) === 0 ? [this.#writes[index]] : this.#writes.splice(index, 1)
    const { error } = this.#coordinator.call('write', state)
    equal(error, state.leaderEpoch === this.#leaderEpoch ? 'NONE' : 'FENCED_LEADER_EPOCH')
    if (error === 'NONE') for (const offset of accepted) this.#confirmed.add(offset)
    else this.seen.fenced++
    if (this.#random.below(4) === 0) this.#coordinator.reload()
  }

  #failOver(): void {
    // Only the first leader's choice of a start offset may take effect.
    const startOffset = this.#leaderEpoch === 0 ? 0 : 1000
    const { state } = this.#coordinator.call('read', { leaderEpoch: ++this.#leaderEpoch, startOffset })
    this.#delivery = new DeliveryState(state)
    this.#model.load(state)
    this.#accepted = []
    this.#followLogStart()
  }

  #wait(ms: number): void {
    this.#nowMs += ms
    this.#delivery.expireLocks(this.#rules, this.#nowMs)
    this.#model.releaseWhere(({ deadlineMs }) => deadlineMs <= this.#nowMs)
  }

  #endSession(member: string): void {
    this.#delivery.releaseMember(member, this.#rules)
    this.#model.releaseWhere((entry) => entry.member === member)
  }

  #archive(): void {
    const waiting = [...this.#model.entries]
      .filter(([, { status }]) => status === 'archiving')
      .map(([offset]) => offset)
    const ranges = this.#delivery.archivingRanges(this.#rules)
    deepStrictEqual(
      ranges.flatMap(offsetsOf),
      waiting.sort((a, b) => a - b),
    )
    for (const range of ranges) {
      const outcome = this.#random.pick(['deadLettered', 'discarded'])
      // The broker may archive a range twice, and only the first time counts.
      for (let times = 1 + this.#random.below(2); times > 0; times--) this.#delivery.archive(range, outcome)
      for (const offset of offsetsOf(range)) {
        this.#model.archive(offset, outcome)
        this.#handled.add(offset)
      }
      this.seen.archived++
    }
  }

  #deleteRecords(): void {
    this.#logStart = Math.min(150, Math.max(this.#logStart, this.#model.start + this.#random.below(8)))
    this.#followLogStart()
  }

  #followLogStart(): void {
    const before = this.#model.counts.expired
    this.#model.deleteBelow(this.#logStart)
    equal(this.#delivery.advanceToLogStart(this.#logStart), this.#model.counts.expired - before)
    this.seen.expired += this.#model.counts.expired - before
  }

  /** Stops the faults. Every record that is still in the log must then be finished. */
  #drain(): void {
    const end = this.#batches.at(-1).lastOffset + 1
    this.#compared(() => this.#wait(1000))
    for (let round = 0; this.#model.start < end; round++) {
      ok(round < 2000, `the group is stuck at offset ${this.#model.start}`)
      this.#compared(() => this.#archive())
      this.#compared(() => this.#acquire('a'))
      this.#compared(() => this.#acknowledge('a', ['accept']))
    }
    const visible = this.#batches.filter(({ isHidden }) => !isHidden).flatMap(offsetsOf)
    deepStrictEqual(
      visible.filter((offset) => offset >= this.#logStart && !this.#handled.has(offset)),
      [],
      'records were skipped',
    )
  }
}

/** Runs one history, and throws if a check fails. Returns how often each interesting case occurred. */
export function runShareHistory(seed: number): Record<string, number> {
  const history = new History(seed)
  history.run()
  return history.seen
}
