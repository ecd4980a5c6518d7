/** A map of values keyed by group, topic and partition. */

/** Values of one group: by topic, then by partition. */
export type OfGroup<V> = ReadonlyMap<string, ReadonlyMap<number, V>>

const none: OfGroup<never> = new Map()

/** A map keyed by group, topic and partition. Groups and topics are removed when their last value is deleted. */
export class PartitionMap<V> {
  readonly #byGroup = new Map<string, Map<string, Map<number, V>>>()

  get(groupId: string, topic: string, partition: number): V | undefined {
    return this.#byGroup.get(groupId)?.get(topic)?.get(partition)
  }

  set(groupId: string, topic: string, partition: number, value: V): void {
    let group = this.#byGroup.get(groupId)
    if (!group) this.#byGroup.set(groupId, (group = new Map<string, Map<number, V>>()))
    let ofTopic = group.get(topic)
    if (!ofTopic) group.set(topic, (ofTopic = new Map<number, V>()))
    ofTopic.set(partition, value)
  }

  delete(groupId: string, topic: string, partition: number): void {
    const group = this.#byGroup.get(groupId)
    const ofTopic = group?.get(topic)
    if (!group || !ofTopic) return
    ofTopic.delete(partition)
    if (ofTopic.size > 0) return
    group.delete(topic)
    if (group.size === 0) this.#byGroup.delete(groupId)
  }

  /** All values of a group. They may change during iteration. */
  of(groupId: string): OfGroup<V> {
    return this.#byGroup.get(groupId) ?? none
  }

  has(groupId: string): boolean {
    return this.#byGroup.has(groupId)
  }

  groupIds(): Iterable<string> {
    return this.#byGroup.keys()
  }
}
