/** Records the committed changes of a topic, and checks the safety rules of early removals and handovers. */
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import type { MetadataImage, PartitionImage } from '../../../lib/node/metadata/image.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import type { PartialCase } from './cases.ts'

export interface Change {
  readonly at: Millis
  readonly kind: 'fenced' | 'leader' | 'removed'
  readonly partition: number
  readonly node: NodeId
}

/** States the floor independently of the implementation. */
export function isEnough(
  members: readonly NodeId[],
  before: readonly NodeId[],
  { replicas, minIsr, racks }: PartialCase,
): boolean {
  const hasTwoRacks = (ids: readonly NodeId[]) => ids.some((id) => racks[id - 1] !== racks[(ids[0] ?? 0) - 1])
  const isLarge = members.length >= Math.min(minIsr, replicas) && 2 * members.length > replicas
  return isLarge && (hasTwoRacks(members) || !hasTwoRacks(before))
}

export class Observer {
  readonly changes: Change[] = []
  /** The newest image that any node has replayed. */
  image: MetadataImage
  readonly #scene: Scene
  readonly #topic: string
  readonly #case: PartialCase
  readonly #fail: (why: string) => void

  constructor(scene: Scene, topic: string, partial: PartialCase, fail: (why: string) => void) {
    this.#scene = scene
    this.#topic = topic
    this.#case = partial
    this.#fail = fail
    this.image = (scene.cluster.nodes[0] as SimulatedNode).running?.quorum.image as MetadataImage
    for (const node of scene.cluster.nodes) node.running?.quorum.subscribe((_, image) => this.#apply(image))
  }

  get partitions(): readonly PartitionImage[] {
    return this.image.topicsByName.get(this.#topic)?.partitions ?? []
  }

  #apply(image: MetadataImage): void {
    const [before, old] = [this.image, this.partitions]
    if (image.endOffset <= before.endOffset) return
    this.image = image
    const add = (kind: Change['kind'], partition: number, node: NodeId) =>
      this.changes.push({ at: this.#scene.world.events.now, kind, partition, node })
    for (const { brokerId, fenced } of image.brokers.values())
      if (fenced && before.brokers.get(brokerId)?.fenced === false) add('fenced', -1, brokerId)
    for (const [partition, { leader, isr, elr, partitionEpoch }] of old.entries()) {
      const now = this.partitions[partition] as PartitionImage
      const removed = isr.filter((id) => !now.isr.includes(id) && now.replicas.includes(id))
      for (const id of removed) add('removed', partition, id)
      if (now.leader !== leader) add('leader', partition, now.leader)
      // Several changes that were replayed together cannot be judged.
      if (now.partitionEpoch !== partitionEpoch + 1) continue
      const isHealthy = (id: NodeId) =>
        [before, image].every(
          ({ brokers }) => brokers.get(id)?.fenced === false && brokers.get(id)?.isDiskFull === false,
        )
      if (
        removed.length > 0 &&
        removed.every(isHealthy) &&
        isr.every((id) => now.replicas.includes(id)) &&
        now.isr.every((id) => isr.includes(id)) &&
        !isEnough(now.isr, isr, this.#case)
      )
        this.#fail(`the ISR of partition ${partition} shrank from ${isr.join()} to ${now.isr.join()}, below the floor`)
      if (
        leader >= 0 &&
        now.leader >= 0 &&
        ![...isr, ...elr, ...now.addingReplicas].includes(now.leader) &&
        isr.every((id) => now.replicas.includes(id))
      )
        this.#fail(`node ${now.leader} leads partition ${partition}, but was neither in sync nor eligible`)
    }
  }
}
