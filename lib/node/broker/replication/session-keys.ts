/** The keys of the partitions in a follower's session. The core compares keys by identity. */
import type { TopicId, TopicPartition } from '../../../common/ids.ts'
import { MalformedMessageError } from '../../rpc/message-codec.ts'
import type { OfPartition } from './replica-codec.ts'
import { noHandle, type StreamHandle } from './stream-frames.ts'

/** The maximum number of partitions in one session. */
const maxPartitions = 1_000_000

/** A partition in a follower's session, with its stream handle. */
export interface SessionKey extends OfPartition {
  /** The handle that the follower has offered with its position. */
  handle: StreamHandle
}

/** One key for each partition. */
export class SessionKeys {
  readonly #byTopic = new Map<TopicId, Map<number, SessionKey>>()
  #count = 0

  find({ topicId, partition }: TopicPartition): SessionKey | undefined {
    return this.#byTopic.get(topicId)?.get(partition)
  }

  /** Returns the key of a partition, and creates it if necessary. Throws MalformedMessageError. */
  add(topicPartition: TopicPartition): SessionKey {
    const existing = this.find(topicPartition)
    if (existing !== undefined) return existing
    if (this.#count >= maxPartitions)
      throw new MalformedMessageError(`a session has at most ${maxPartitions} partitions`)
    this.#count++
    const { topicId, partition } = topicPartition
    const key = { topicPartition, handle: noHandle }
    this.#byTopic.set(topicId, (this.#byTopic.get(topicId) ?? new Map<number, SessionKey>()).set(partition, key))
    return key
  }

  remove({ topicPartition: { topicId, partition } }: SessionKey): void {
    const ofTopic = this.#byTopic.get(topicId)
    if (ofTopic?.delete(partition) === true) this.#count--
    if (ofTopic?.size === 0) this.#byTopic.delete(topicId)
  }
}
