/** The last writers and readers of each topic on a broker. Unlike the client table, it evicts no topic. */
import type { Clock } from '../../../common/deps.ts'
import type { Millis, TopicId } from '../../../common/ids.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import type { ClientEntry } from './client-table.ts'

/** A client's last request for a topic. The time is from the monotonic clock. */
export interface TopicUser extends Pick<ClientEntry, 'clientId' | 'host' | 'principal'> {
  at: Millis
}

/** The use of one topic. */
export interface TopicUsers {
  /** The time at which this broker learned of the topic. */
  readonly since: Millis
  readonly written: TopicUser[]
  readonly read: TopicUser[]
}

const maxUsersPerTopic = 3
const maxTopicsPerClient = 20

/** Tracks the use of all topics. */
export class TopicUse {
  /** The time since which no use can have been missed, as far as this broker knows. */
  since: Millis
  readonly #clock: Clock
  readonly #topics = new Map<TopicId, TopicUsers>()

  constructor(clock: Clock, image: MetadataImage) {
    this.#clock = clock
    this.since = clock.monotonic()
    this.#add(image.topicsById.keys(), image)
  }

  /** Follows a change of the metadata. */
  apply({ brokers, topics, isSnapshot }: MetadataDelta, image: MetadataImage): void {
    // A broker that is removed takes its observations with it, and a snapshot may hide such a removal.
    if (isSnapshot === true || [...brokers].some((id) => !image.brokers.has(id))) this.since = this.#clock.monotonic()
    this.#add(topics, image)
  }

  usersOf(topicId: TopicId): TopicUsers | undefined {
    return this.#topics.get(topicId)
  }

  /** Records that a client has written to a topic, or has asked for its records. */
  record(client: ClientEntry, topicId: TopicId, kind: 'written' | 'read'): void {
    const users = this.#topics.get(topicId)?.[kind]
    if (users === undefined) return
    const own = client[kind]
    if (!own.includes(topicId) && own.push(topicId) > maxTopicsPerClient) own.shift()
    const { clientId, host, principal, seenAt: at } = client
    let oldest = 0
    for (let index = 0; index < users.length; index++) {
      const user = users[index] as TopicUser
      if (user.clientId === clientId && user.host === host && user.principal === principal) return void (user.at = at)
      if (user.at < (users[oldest] as TopicUser).at) oldest = index
    }
    users[users.length < maxUsersPerTopic ? users.length : oldest] = { clientId, host, principal, at }
  }

  #add(topicIds: Iterable<TopicId>, image: MetadataImage): void {
    const since = this.#clock.monotonic()
    for (const id of topicIds)
      if (!image.topicsById.has(id)) this.#topics.delete(id)
      else if (!this.#topics.has(id)) this.#topics.set(id, { since, written: [], read: [] })
  }
}
