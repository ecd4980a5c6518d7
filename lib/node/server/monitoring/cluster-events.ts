/** The latest node failures, elections and ISR changes, derived from the metadata that this node applies. */
import type { Clock } from '../../../common/deps.ts'
import type { Epoch, Millis, NodeId } from '../../../common/ids.ts'
import type { ClusterEvent, ClusterEventKind } from '../../../common/traffic.ts'
import type { MetadataDelta, MetadataImage, PartitionImage } from '../../metadata/image.ts'

const maxEvents = 100
/** Partition changes of the same kind and node are combined into one event within this time. */
const combinedMs: Millis = 5000

/** Records cluster events. */
export class ClusterEvents {
  readonly #clock: Clock
  readonly #events: (Omit<ClusterEvent, 'count'> & { count: number })[] = []
  #image: MetadataImage
  #epoch: Epoch

  constructor(clock: Clock, image: MetadataImage) {
    this.#clock = clock
    this.#image = image
    this.#epoch = image.epoch
  }

  /** The events, oldest first. */
  get all(): readonly ClusterEvent[] {
    return this.#events
  }

  /** Records an election if `epoch` is new. */
  observeController(leaderId: NodeId, epoch: Epoch): void {
    if (epoch <= this.#epoch) return
    this.#epoch = epoch
    this.#add('controller', leaderId, epoch)
  }

  /** Records the events of a metadata change. New topics produce none. */
  apply({ brokers, topics }: MetadataDelta, image: MetadataImage): void {
    for (const id of brokers) {
      const [wasFenced, isFenced] = [this.#image.brokers.get(id)?.fenced ?? true, image.brokers.get(id)?.fenced ?? true]
      if (isFenced !== wasFenced) this.#add(isFenced ? 'fenced' : 'unfenced', id, 0)
    }
    for (const id of topics) {
      const before = this.#image.topicsById.get(id)?.partitions
      for (const partition of image.topicsById.get(id)?.partitions ?? []) {
        const previous = before?.[partition.partition]
        if (previous !== undefined && previous !== partition) this.#compare(previous, partition)
      }
    }
    this.#image = image
  }

  #compare(before: PartitionImage, { leader, isr, replicas }: PartitionImage): void {
    // A replica that a reassignment removes also leaves the ISR, but it has not fallen behind.
    for (const id of before.isr) if (!isr.includes(id) && replicas.includes(id)) this.#countPartition('leftIsr', id)
    for (const id of isr) if (!before.isr.includes(id)) this.#countPartition('joinedIsr', id)
    if (leader !== before.leader) this.#countPartition(leader < 0 ? 'offline' : 'leads', leader)
  }

  #countPartition(kind: ClusterEventKind, nodeId: NodeId): void {
    const latest = this.#events.findLast((event) => event.kind === kind && event.nodeId === nodeId)
    if (latest !== undefined && Math.abs(this.#clock.now() - latest.at) < combinedMs) latest.count++
    else this.#add(kind, nodeId, 1)
  }

  #add(kind: ClusterEventKind, nodeId: NodeId, count: number): void {
    if (this.#events.push({ at: this.#clock.now(), kind, nodeId, count }) > maxEvents) this.#events.shift()
  }
}
