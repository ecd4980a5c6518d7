/**
 * Checks that a node that has lost committed records reports the loss at every start until the controller knows.
 * Otherwise it would stay eligible for leadership. Clients would notice that only if it were elected before catching
 * up.
 */
import { type BrokerEpoch, type NodeId, type Offset, partitionKey } from '../../../lib/common/ids.ts'
import type { Partition } from '../../../lib/node/broker/partition.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import type { PartitionLog } from '../../../storage/types.ts'
import type { SimulatedNode } from '../cluster.ts'
import { uncleanTopic } from '../plan.ts'
import type { Disk } from '../world/disk.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

/** The state of a disk's logs since the last registration of its broker, by partition key. */
interface Held {
  /** End offsets of the committed records that the logs have stored. */
  readonly ends: Map<string, { readonly name: string; readonly end: Offset }>
  /** Log start offsets that were stored, though perhaps not flushed. */
  readonly starts: Map<string, Offset>
  /** The machine's boot count when the log start offsets were stored. */
  boot: number
}

export class Recovery implements Invariants {
  readonly #internals: Internals
  readonly #fail: Fail
  /** Tracked per disk, because only the controller can detect that a node's disk has been replaced. */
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
    // The replicas of this topic truncate committed records on purpose.
    if (partition.topicName === uncleanTopic) return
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
    // Take copies, because the registration may clear the end offsets before the logs have been opened.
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
    // Opening a log can fail on a full disk, which the node reports itself.
    Promise.all(store.partitions().map((partition) => store.open(partition))).then(check, () => undefined)
  }
}
