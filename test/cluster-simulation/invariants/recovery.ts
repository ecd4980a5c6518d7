/**
 * A node that has lost committed records admits it at every start until the controller knows. Otherwise it would stay
 * eligible, which loses records only if it is elected before it has caught up.
 */
import { type BrokerEpoch, type NodeId, type Offset, partitionKey } from '../../../lib/common/ids.ts'
import type { Partition } from '../../../lib/node/broker/partition.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import type { NodeLogStore } from '../../../storage/log/log-store.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import type { PartitionLog } from '../../../storage/types.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Disk } from '../world/disk.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

/** The state of a disk's logs since the last registration of its broker, by partition key. */
interface Held {
  /** Ends of the committed records that the logs have stored. */
  readonly ends: Map<string, { readonly name: string; readonly end: Offset }>
  /** Log start offsets that were stored, though perhaps not flushed. */
  readonly starts: Map<string, Offset>
  /** The boot of the machine in which the starts were stored. */
  boot: number
}

export class Recovery implements Invariants {
  readonly #internals: Internals
  readonly #fail: Fail
  /** A store cannot know by itself that it is on another disk; the controller finds that out. */
  readonly #held = new Map<NodeId, Held & { readonly disk: Disk }>()
  readonly #brokerEpochs = new Map<NodeId, BrokerEpoch>()

  constructor(internals: Internals, fail: Fail) {
    this.#internals = internals
    this.#fail = fail
  }

  get #own(): Held {
    return this.#heldBy(this.#internals.node)
  }

  #heldBy({ id, machine }: SimulatedNode): Held {
    let held = this.#held.get(id)
    if (held?.disk !== machine.disk)
      this.#held.set(id, (held = { disk: machine.disk, ends: new Map(), starts: new Map(), boot: machine.boot }))
    return held
  }

  metadataReplayed({ brokers }: MetadataImage): void {
    for (const { brokerId, brokerEpoch } of brokers.values()) {
      if (brokerEpoch <= (this.#brokerEpochs.get(brokerId) ?? -1)) continue
      this.#brokerEpochs.set(brokerId, brokerEpoch)
      this.#held.get(brokerId)?.ends.clear()
    }
  }

  highWatermarkRaised(partition: Partition, end: Offset): void {
    const { topicPartition, name } = partition
    for (const { node } of this.#internals.inSyncReplicas(partition))
      this.#heldBy(node).ends.set(partitionKey(topicPartition), { name, end })
  }

  logStartStored({ topicPartition }: StoredLog, start: Offset): void {
    this.#own.starts.set(partitionKey(topicPartition), start)
  }

  logDropped({ topicPartition }: StoredLog): void {
    this.#own.ends.delete(partitionKey(topicPartition))
    this.#own.starts.delete(partitionKey(topicPartition))
  }

  storeOpened(store: NodeLogStore, keptLogs: boolean): void {
    const { id, machine } = this.#internals.node
    const held = this.#own
    if (held.boot !== machine.boot || machine.disk.isDamaged) held.starts.clear()
    held.boot = machine.boot
    // The registration may clear the ends before the logs are returned.
    const [starts, ends] = [new Map(held.starts), new Map(keptLogs ? held.ends : [])]
    const check = (opened: readonly PartitionLog[]): void => {
      const logs = new Map(opened.map((log) => [partitionKey(log.topicPartition), log]))
      for (const [key, { isDamaged }] of logs)
        if (isDamaged && !machine.disk.isDamaged)
          this.#fail(`node ${id} recovered ${key} as damaged from an intact disk`)
      for (const [key, start] of starts) {
        const found = logs.get(key)?.logStartOffset ?? start
        if (found < start) this.#fail(`node ${id} had stored the start ${start} of ${key}, but recovered ${found}`)
      }
      for (const [key, { name, end }] of ends) {
        const found = logs.get(key)?.logEndOffset ?? 0
        if (found < end) this.#fail(`node ${id} reports no loss, but ${name} ends at ${found} instead of ${end}`)
      }
    }
    // A full disk may refuse that, and the node then reports it.
    Promise.all(store.partitions().map((partition) => store.open(partition))).then(check, () => undefined)
  }
}
