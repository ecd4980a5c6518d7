/**
 * Members of random histories, for both protocols. Like real clients, they start at the committed offsets, commit what
 * they have consumed, revoke partitions when asked to, and retry if a response is lost.
 */
import { zeroUuid } from '../../../lib/common/ids.ts'
import type { GroupApis, RequestKind } from '../../../lib/node/coordinator/groups/requests.ts'
import type { Token } from '../../../lib/node/coordinator/shard.ts'
import type { Seeded } from '../../support/seed.ts'
import type { Fields, ShardWorld } from './shard-world.ts'

/** A partition as `topic/3`. */
export type Place = string

/** Splits a `topic/3` string into its topic and partition. */
export function placeOf(place: Place): { readonly topic: string; readonly partition: number } {
  const separator = place.lastIndexOf('/')
  return { topic: place.slice(0, separator), partition: Number(place.slice(separator + 1)) }
}

/** Options that are fixed when the member is created. */
export interface MemberOptions {
  readonly world: ShardWorld
  readonly random: Seeded
  readonly groupId: string
  readonly name: string
  readonly instanceId: string | null
  /** Called when a commit is acknowledged. */
  readonly onCommitted: (groupId: string, place: Place, offset: number) => void
}

interface Exchange<K extends RequestKind> {
  readonly kind: K
  readonly token: Token
  readonly take: (response: GroupApis[K][1]) => void
  readonly lost: () => void
}

/** A consumer in a group. */
export abstract class HistoryMember {
  abstract readonly protocol: 'classic' | 'consumer'
  abstract readonly memberId: string
  readonly options: MemberOptions
  topics: readonly string[]
  /** Positions in the owned partitions; undefined until the committed offset is fetched. */
  readonly held = new Map<Place, number | undefined>()
  /** Whether the member was fenced by another process with the same instance id. */
  isOver = false
  #exchange: Exchange<RequestKind> | undefined

  constructor(options: MemberOptions, topics: readonly string[]) {
    this.options = options
    this.topics = topics
  }

  /** Joins, reconciles, or sends a heartbeat. */
  protected abstract beat(): void
  /** Whether the member must call `beat` before any other action. */
  protected abstract readonly mustBeat: boolean
  /** Whether the member is in the group and has a current assignment. */
  protected abstract readonly isSettled: boolean
  /** The generation or member epoch for OffsetCommit. */
  protected abstract readonly epoch: number
  /** Leaves the group; the caller drops the member. */
  abstract leave(): void

  /** Whether the member is settled and has no pending request. */
  get isQuiet(): boolean {
    return this.#exchange === undefined && this.isSettled && ![...this.held.values()].includes(undefined)
  }

  /** Sends one request, or processes the response to the previous request. */
  act(): void {
    const { world, random } = this.options
    const exchange = this.#exchange
    if (this.isOver) return
    if (exchange) {
      const response = world.answer(exchange.kind, exchange.token)
      if (response === undefined && !world.isLost(exchange.token)) return
      this.#exchange = undefined
      return response === undefined ? exchange.lost() : exchange.take(response)
    }
    const knowsAll = ![...this.held.values()].includes(undefined)
    // Occasionally commits offsets even though the member may have been removed from the group.
    if (this.held.size > 0 && knowsAll && random.below(5) === 0) return this.#commit()
    if (this.mustBeat || random.below(3) === 0) return this.beat()
    if (!knowsAll) return this.#readPositions()
    if (this.held.size > 0) this.#commit()
  }

  /** Stops the member, because another process has taken over its instance id. */
  protected end(): void {
    this.isOver = true
    this.hold([])
  }

  /** Sets the owned partitions. */
  protected hold(places: Iterable<Place>): void {
    const assigned = new Set(places)
    for (const place of [...this.held.keys()]) if (!assigned.has(place)) this.held.delete(place)
    for (const place of assigned) if (!this.held.has(place)) this.held.set(place, undefined)
  }

  protected send<K extends RequestKind>(
    kind: K,
    fields: Fields<K>,
    take: (response: GroupApis[K][1]) => void,
    lost: () => void,
  ): void {
    const { world, name } = this.options
    const exchange: Exchange<K> = { kind, token: world.send(kind, fields, { clientId: name }), take, lost }
    this.#exchange = exchange as unknown as Exchange<RequestKind>
    this.act()
  }

  #readPositions(): void {
    const { groupId } = this.options
    const places = [...this.held].flatMap(([place, position]) => (position === undefined ? [placeOf(place)] : []))
    const who =
      this.protocol === 'consumer'
        ? { memberId: this.memberId, memberEpoch: this.epoch }
        : { memberId: null, memberEpoch: -1 }
    const topics = places.map(({ topic, partition }) => ({ topic, partitions: [partition] }))
    this.send(
      'offsetFetch',
      { groupId, ...who, topics, requireStable: true },
      (fetched) => {
        for (const {
          topic,
          partitions: [only],
        } of fetched.topics) {
          const place = `${topic}/${only?.partition}`
          if (only && this.held.has(place)) this.held.set(place, Math.max(0, only.offset))
        }
      },
      () => undefined,
    )
  }

  #commit(): void {
    const { groupId, instanceId, random } = this.options
    const { world } = this.options
    const read = [...this.held].map(([place, position]) => ({
      place,
      offset: (position ?? 0) + random.below(5),
      topicId: world.topicIds().get(placeOf(place).topic) ?? zeroUuid,
    }))
    const apiVersion = this.protocol === 'consumer' ? 9 : random.pick([5, 8, 9])
    this.send(
      'offsetCommit',
      {
        groupId,
        generationIdOrMemberEpoch: this.epoch,
        memberId: this.memberId,
        groupInstanceId: instanceId,
        retentionTimeMs: -1,
        apiVersion,
        offsets: read.map(({ place, offset, topicId }) => ({
          topicId,
          ...placeOf(place),
          offset,
          leaderEpoch: -1,
          metadata: this.options.name,
        })),
      },
      ({ errors }) =>
        read.forEach(({ place, offset, topicId }, i) => {
          if (topicId !== world.topicIds().get(placeOf(place).topic)) return // the topic was deleted, with its offsets
          if (this.held.has(place)) this.held.set(place, offset)
          if (errors[i] === 'NONE') this.options.onCommitted(groupId, place, offset)
        }),
      () => undefined,
    )
  }
}

/** Fails the history for a response that no client expects. */
export function unexpected(what: string, response: { readonly error: string }): never {
  throw new Error(`${what} was answered ${JSON.stringify(response)}`)
}
