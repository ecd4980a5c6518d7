/** The topics of the metadata image, as group coordinators see them. */
import type { TopicId, LeaderEpoch } from '../../../common/ids.ts'
import type { TopicsView } from '../../coordinator/groups/shard-types.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import { mayHaveLostSince } from '../../metadata/record-loss.ts'

/** A view of the topics in the latest image. `version` changes only with topics, partition counts and ACLs. */
export class ImageTopics implements TopicsView {
  #image: MetadataImage
  #version: number

  constructor(image: MetadataImage) {
    this.#image = image
    this.#version = image.endOffset
  }

  /** Switches to a new image. Returns true if topics or their partition counts have changed. */
  apply(delta: MetadataDelta, image: MetadataImage): boolean {
    const before = this.#image
    this.#image = image
    let changed = delta.deletedTopics.length > 0
    for (const topicId of delta.topics) {
      if (changed) break
      changed = before.topicsById.get(topicId)?.partitions.length !== image.topicsById.get(topicId)?.partitions.length
    }
    // ACLs decide which topics a regular expression matches, so the next heartbeat must resolve it again.
    if (changed || before.security.acls !== image.security.acls) this.#version = image.endOffset
    return changed
  }

  get version(): number {
    return this.#version
  }

  topicId(name: string): TopicId | undefined {
    return this.#image.topicsByName.get(name)?.topicId
  }

  topicName(topicId: TopicId): string | undefined {
    return this.#image.topicsById.get(topicId)?.name
  }

  partitionCount(name: string): number | undefined {
    return this.#image.topicsByName.get(name)?.partitions.length
  }

  leaderEpoch(name: string, partition: number): LeaderEpoch | undefined {
    return this.#image.topicsByName.get(name)?.partitions[partition]?.leaderEpoch
  }

  mayHaveLostSince(name: string, partition: number, epoch: LeaderEpoch): boolean {
    return mayHaveLostSince(this.#image.topicsByName.get(name)?.partitions[partition], epoch)
  }

  names(): Iterable<string> {
    return this.#image.topicsByName.keys()
  }
}
