/**
 * A cache of all topics and their partitions, kept up to date while it has listeners. On a node, changes come from
 * its in-memory metadata. `samsa http` polls the cluster for all topics instead.
 */
import { describeTopics } from '../../../client/admin/partitions.ts'
import type { Millis } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { NodeTopics, TopicWithAdding } from '../types.ts'
import { withAddingReplicas } from './adding-replicas.ts'

/** Changes within this time are coalesced into one read. */
const settleMs: Millis = 30
/** The minimum polling interval when there is no `NodeTopics`. */
const pollMs: Millis = 500
/** The polling interval is at least this many times the duration of the last poll. */
const pollShare = 20

/** The number of deleted topics that are tracked for reconnecting clients. Beyond it, the change history is reset. */
const maxDeleted = 1000

/** Called with the names of changed and deleted topics. */
export type TopologyListener = (names: readonly string[]) => void

/** The topics of the cluster. */
export class Topology {
  readonly #kafka: Kafka
  readonly #node: NodeTopics | undefined
  readonly #listeners = new Set<TopologyListener>()
  #topics = new Map<string, TopicWithAdding>()
  /** The topics that have changed since they were last read, or undefined before the first full read. */
  #stale: Set<string> | undefined
  #readAt: Millis = -Infinity
  #costMs: Millis = 0
  #reading: Promise<void> | undefined
  #isScheduled = false
  /** Identifies this change history. It changes when the history is reset. */
  #id: string
  #changes = 0
  /** The sequence number of each topic's last change, including deleted topics. */
  readonly #changedAt = new Map<string, number>()

  constructor(kafka: Kafka, node: NodeTopics | undefined) {
    this.#kafka = kafka
    this.#node = node
    this.#id = kafka.deps.random.uuid()
  }

  /** A token for the current state, which a reconnecting client passes to `changedSince`. */
  get state(): string {
    return `${this.#id}.${this.#changes}`
  }

  /** Whether each read requests all topics from the cluster, instead of the changes from the node's own metadata. */
  get isPolled(): boolean {
    return this.#node === undefined
  }

  /** Returns the topics changed or deleted since a state token, or undefined if the token is from another history. */
  changedSince(state: string): Set<string> | undefined {
    const [id, change] = state.split('.')
    if (id !== this.#id) return undefined
    return new Set([...this.#changedAt].filter(([, sequence]) => sequence > Number(change)).map(([name]) => name))
  }

  /** Returns all topics. When polling, the result may be slightly stale. Throws ResponseError and ClientError. */
  async topics(): Promise<ReadonlyMap<string, TopicWithAdding>> {
    if (this.#reading !== undefined) await this.#reading
    if (this.#isStale()) await this.#read()
    return this.#topics
  }

  /** Reports changes to a listener until the returned function is called. */
  watch(listener: TopologyListener): () => void {
    this.#listeners.add(listener)
    this.#schedule()
    return () => void this.#listeners.delete(listener)
  }

  #isStale(): boolean {
    if (this.#stale === undefined) return true
    return this.#node === undefined
      ? this.#kafka.deps.clock.monotonic() - this.#readAt >= this.#intervalMs
      : this.#stale.size > 0
  }

  get #intervalMs(): Millis {
    return this.#node === undefined ? Math.max(pollMs, pollShare * this.#costMs) : settleMs
  }

  #schedule(): void {
    if (this.#isScheduled || this.#listeners.size === 0) return
    if (this.#node !== undefined && !this.#isStale()) return
    this.#isScheduled = true
    this.#kafka.deps.clock.after(this.#intervalMs, () => {
      this.#isScheduled = false
      // If the cluster is unreachable, keep the last state. The event streams show its age.
      void this.#read()
        .catch(() => undefined)
        .then(() => this.#schedule())
    })
  }

  #read(): Promise<void> {
    return (this.#reading ??= this.#readChanged().finally(() => (this.#reading = undefined)))
  }

  async #readChanged(): Promise<void> {
    const { clock } = this.#kafka.deps
    const startedAt = clock.monotonic()
    const names = this.#node === undefined ? undefined : this.#stale
    if (this.#stale === undefined)
      this.#node?.onChange((changed) => {
        for (const name of changed) this.#stale?.add(name)
        this.#schedule()
      })
    this.#stale = new Set()
    try {
      const requested = names === undefined ? null : [...names]
      const described =
        this.#node?.describe(requested) ??
        (await withAddingReplicas(this.#kafka.cluster, await describeTopics(this.#kafka.cluster, requested, timeoutMs)))
      this.#apply(names ?? this.#topics.keys(), described)
    } catch (error) {
      if (names === undefined) this.#stale = undefined
      else for (const name of names) this.#stale.add(name)
      throw error
    }
    this.#readAt = clock.monotonic()
    this.#costMs = this.#readAt - startedAt
  }

  #apply(requested: Iterable<string>, described: readonly TopicWithAdding[]): void {
    const changed = new Set<string>()
    const present = new Set<string>()
    for (const topic of described) {
      if (topic.error !== 'NONE') continue
      present.add(topic.name)
      if (isSame(this.#topics.get(topic.name), topic)) continue
      this.#topics.set(topic.name, topic)
      changed.add(topic.name)
    }
    for (const name of [...requested]) if (!present.has(name) && this.#topics.delete(name)) changed.add(name)
    if (changed.size === 0) return
    this.#changes++
    if (this.#changedAt.size > this.#topics.size + maxDeleted) {
      this.#changedAt.clear()
      this.#id = this.#kafka.deps.random.uuid()
    }
    for (const name of changed) this.#changedAt.set(name, this.#changes)
    for (const listener of this.#listeners) listener([...changed])
  }
}

function isSame(before: TopicWithAdding | undefined, now: TopicWithAdding): boolean {
  return before !== undefined && JSON.stringify(before) === JSON.stringify(now)
}
