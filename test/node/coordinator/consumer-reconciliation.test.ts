/**
 * Reconciliation in random histories: members revoke slowly, lose responses, leave, expire and return; topics and
 * coordinators change. No partition may ever have two owners.
 */
import t from 'tap'
import type { TopicPartitions } from '../../../lib/node/coordinator/groups/records.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'
import { Coordinator, lastOfEachKey } from './consumer-members.ts'

const seed = chooseSeed()
const random = seeded(seed)

const sessionMs = 45_000
/**
 * The coordinator's revocation timeout. Consumers give up earlier, even if they learn of the revocation a session late.
 */
const revocationMs = 60_000
const consumerRevocationMs = 10_000
const topicNames = ['a', 'b', 'c']

/** How often each event happened. */
const counts = { joins: 0, lostResponses: 0, expired: 0, slowRevocations: 0, coordinators: 0, leaves: 0, settled: 0 }

/** A consumer in a client library, with the partitions it owns and its latest assignment. */
class Consumer {
  readonly id: string
  readonly instanceId: string | null
  epoch = 0
  readonly owned = new Set<string>()
  assigned: ReadonlySet<string> = new Set()
  lastResponseMs = 0
  /** A response was lost: the next heartbeat sends all fields, and gets the assignment. */
  lostResponse = false
  revokingSinceMs: number | undefined = undefined
  topics: readonly string[]

  constructor(id: string, instanceId: string | null, topics: readonly string[]) {
    this.id = id
    this.instanceId = instanceId
    this.topics = topics
  }

  /** Stops the consumer if it got no response for a whole session, or if a revocation has taken too long. */
  expire(nowMs: number): void {
    if (this.isRevoking) this.revokingSinceMs ??= nowMs
    else this.revokingSinceMs = undefined
    if (nowMs - this.lastResponseMs < sessionMs && nowMs - (this.revokingSinceMs ?? nowMs) < consumerRevocationMs)
      return
    if (this.owned.size > 0) counts.expired++
    this.restart()
  }

  get isRevoking(): boolean {
    return [...this.owned].some((partition) => !this.assigned.has(partition))
  }

  restart(): void {
    this.owned.clear()
    this.assigned = new Set()
    this.epoch = 0
    this.revokingSinceMs = undefined
  }

  /** Revokes partitions, sometimes late, and only then adds new ones. */
  work(isSlow: boolean): void {
    const surplus = [...this.owned].filter((partition) => !this.assigned.has(partition))
    if (surplus.length > 0 && isSlow) {
      counts.slowRevocations++
      return
    }
    for (const partition of surplus) this.owned.delete(partition)
    // The protocol has no way to defer an assignment. A consumer that lost a response and reports no partitions could
    // take over its old assignment while another member owns it. This can also happen with Kafka, and the consumer's
    // commits are then rejected.
    if (this.lostResponse) return
    for (const partition of this.assigned) this.owned.add(partition)
  }

  get parts(): readonly TopicPartitions[] {
    return [...this.owned].map((partition) => {
      const [topicId = '', number = ''] = partition.split('/')
      return { topicId, partitions: [Number(number)] }
    })
  }
}

function flatten(parts: readonly TopicPartitions[]): Set<string> {
  return new Set(parts.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId}/${partition}`)))
}

/** One group under random events. */
class World {
  readonly coordinator: Coordinator
  readonly consumers: Consumer[] = []
  readonly random: Seeded
  /** True once subscriptions no longer change. */
  isCalm = false
  #named = 0

  constructor(source: Seeded) {
    this.random = source
    this.coordinator = new Coordinator(
      { a: 1 + source.below(5), b: source.below(4) },
      {
        consumerAssignmentIntervalMs: source.pick([0, 1000]),
        consumerAssignors: source.pick([['uniform'], ['range']]),
      },
    )
  }

  subscription(): readonly string[] {
    return this.random.below(3) === 0 ? topicNames.filter(() => this.random.below(2) === 0) : topicNames
  }

  step(): void {
    const { coordinator, consumers } = this
    const consumer = consumers.length > 0 ? this.random.pick(consumers) : undefined
    switch (this.random.below(14)) {
      case 0:
        if (consumers.length < 6)
          consumers.push(
            new Consumer(
              `m${++this.#named}`,
              this.random.below(4) === 0 ? `i${this.#named}` : null,
              this.subscription(),
            ),
          )
        break
      case 1:
        if (consumer && this.random.below(3) === 0) this.leave(consumer)
        break
      case 2:
        coordinator.pass(this.random.pick([500, 1000, 6000, 46_000]))
        break
      case 3:
        coordinator.setTopic(this.random.pick(topicNames), this.random.below(7))
        break
      case 4:
        if (this.random.below(3) === 0) this.changeCoordinator()
        break
      case 5:
        consumer?.work(false)
        break
      default:
        if (consumer) this.beat(consumer, this.random.below(8) === 0)
    }
    for (const consumer of consumers) {
      consumer.expire(coordinator.nowMs)
      if (this.random.below(3) === 0) consumer.work(this.random.below(2) === 0)
    }
    this.check()
  }

  beat(consumer: Consumer, isAnswerLost: boolean): void {
    const isJoin = consumer.epoch === 0
    const isFull = isJoin || consumer.lostResponse || this.random.below(4) === 0
    if (isFull && !this.isCalm && this.random.below(4) === 0) consumer.topics = this.subscription()
    const saysOwned = isFull || this.random.below(2) === 0
    const response = this.coordinator.beat(consumer.id, consumer.epoch, {
      instanceId: consumer.instanceId,
      ...(isFull && { rebalanceTimeoutMs: revocationMs }),
      topicPartitions: saysOwned ? consumer.parts : null,
      subscribedTopicNames: isFull ? consumer.topics : null,
    })
    consumer.lostResponse = isAnswerLost
    if (isAnswerLost) {
      counts.lostResponses++
      return
    }
    switch (response.error) {
      case 'NONE':
        if (isJoin) counts.joins++
        consumer.lastResponseMs = this.coordinator.nowMs
        consumer.epoch = response.memberEpoch
        if (response.assignment) consumer.assigned = flatten(response.assignment)
        return
      case 'UNKNOWN_MEMBER_ID':
      case 'FENCED_MEMBER_EPOCH':
      case 'GROUP_ID_NOT_FOUND':
        return consumer.restart()
      default:
        throw new Error(`unexpected ${response.error}: ${response.errorMessage}`)
    }
  }

  leave(consumer: Consumer): void {
    const isAway = consumer.instanceId !== null && this.random.below(2) === 0
    counts.leaves++
    consumer.restart()
    this.coordinator.beat(consumer.id, isAway ? -2 : -1, { instanceId: consumer.instanceId })
    this.consumers.splice(this.consumers.indexOf(consumer), 1)
    if (isAway) this.consumers.push(new Consumer(`m${++this.#named}`, consumer.instanceId, consumer.topics))
  }

  /** Checks that a new coordinator loads the same state from the full or the compacted log. */
  changeCoordinator(): void {
    const before = this.coordinator.describe()
    this.coordinator.reload(this.random.below(2) === 0)
    counts.coordinators++
    t.strictSame(sorted(this.coordinator.describe()), sorted(before), 'replay gives the same state')
  }

  check(): void {
    const holders = new Map<string, string>()
    for (const { memberId, assignment } of this.coordinator.describe().members) {
      for (const partition of flatten(assignment)) {
        if (holders.has(partition))
          throw new Error(`${partition} is assigned to ${holders.get(partition)} and ${memberId}`)
        holders.set(partition, memberId)
      }
    }
    const owners = new Map<string, string>()
    for (const consumer of this.consumers) {
      for (const partition of consumer.owned) {
        const other = owners.get(partition)
        if (other !== undefined) throw new Error(`${partition} is owned by ${other} and ${consumer.id}`)
        owners.set(partition, consumer.id)
      }
    }
  }

  /** Checks that, without further changes, the group becomes stable and each partition has an owner. */
  settle(): void {
    this.isCalm = true
    for (let round = 0; round < 12; round++) {
      this.coordinator.pass(1000)
      for (const consumer of this.consumers) {
        this.beat(consumer, false)
        consumer.work(false)
        this.beat(consumer, false)
        this.check()
      }
    }
    const { groupState: state, members } = this.coordinator.describe()
    const subscribed = new Set(members.flatMap((member) => member.subscribedTopicNames))
    let total = 0
    for (const name of subscribed) total += this.coordinator.topics.get(name) ?? 0
    const owned = this.consumers.reduce((sum, consumer) => sum + consumer.owned.size, 0)
    if (this.consumers.length > 0 && (state !== 'Stable' || owned !== total))
      throw new Error(`${state}: ${owned} of ${total} partitions are owned`)
    if (owned > 0) counts.settled++
  }
}

function sorted(group: ReturnType<Coordinator['describe']>): unknown {
  return { ...group, members: [...group.members].sort((a, b) => (a.memberId < b.memberId ? -1 : 1)) }
}

t.test(
  'partitions never have two owners, all are assigned once the group is stable, and a reload restores the state',
  (t) => {
    let [steps, records, compacted] = [0, 0, 0]
    for (let run = 0; run < 80; run++) {
      const world = new World(random)
      try {
        for (let step = 0; step < 120; step++, steps++) world.step()
        world.coordinator.pass(46_000)
        for (const consumer of world.consumers) consumer.expire(world.coordinator.nowMs)
        world.settle()
      } catch (error) {
        throw new Error(`run ${run} of SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, {
          cause: error,
        })
      }
      records += world.coordinator.log.length
      compacted += lastOfEachKey(world.coordinator.log).length
    }
    t.comment(`${steps} steps, ${records} records, ${compacted} after compaction, ${JSON.stringify(counts)}`)
    t.ok(compacted > 0 && compacted < records, 'compaction has removed records')
    t.strictSame(
      Object.entries(counts).filter(([, times]) => times === 0),
      [],
      'each event happened',
    )
    t.end()
  },
)
