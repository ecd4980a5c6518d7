/** One random history of a cluster and its backups. It throws as soon as a backup does not restore what it should. */
import { rejects } from 'node:assert'
import { createBackup } from '../../../../lib/tools/backup/create.ts'
import { listBackupIds, readManifest } from '../../../../lib/tools/backup/manifest.ts'
import { planPruning, pruneBackups } from '../../../../lib/tools/backup/prune.ts'
import { planRestore } from '../../../../lib/tools/backup/restore/plan.ts'
import { executeRestore } from '../../../../lib/tools/backup/restore/restore.ts'
import { selectedTopics } from '../../../../lib/tools/cli/restore/selection.ts'
import type { MemoryDisk } from '../../../../storage/memory-disk.ts'
import type { Seeded } from '../../../support/seed.ts'
import { MemoryStore } from '../memory-store.ts'
import { compacted, rangesOf } from '../support.ts'
import { type Expected, type Knowledge, readContents, requireRestored } from './contents.ts'
import { type ModelNode, recover, startOn } from './node.ts'

const topics = ['log', 'table']
const reporter = { progress: () => {}, warn: () => {} }
const timeoutMs = 30_000
const interruption = new Error('interrupted')

export class History {
  /** The steps so far, and the events that make a history valuable. */
  readonly trace: string[] = []
  readonly #random: Seeded
  readonly #target: ModelNode
  #node!: ModelNode
  #knowledge: Knowledge = { committed: new Set(), compacted: new Set() }
  #copy: { readonly disk: MemoryDisk; readonly knowledge: Knowledge } | undefined
  #store = new MemoryStore()
  readonly #expected = new Map<number, Expected>()
  /** The open transaction of each writer, as a function that ends it. */
  readonly #open = new Map<number, (outcome: 'commit' | 'abort') => Promise<void>>()
  #timestamp = Date.now() - 3_600_000

  /** The backups are restored into `target`, which is empty again afterwards. */
  constructor(random: Seeded, target: ModelNode) {
    this.#random = random
    this.#target = target
  }

  async run(length: number): Promise<void> {
    const weights = {
      ...{ write: 6, transact: 4, commitOffset: 1, compact: 3, deleteRecords: 3, switchPolicy: 1, recreate: 1 },
      ...{ backUp: 8, prune: 2, copyDisk: 1, rollBack: 1, undoMistake: 2, wipe: 1 },
    }
    const steps = Object.entries(weights).flatMap(([name, weight]) => Array<string>(weight).fill(name))
    this.#node = await startOn()
    try {
      for (const topic of topics) await this.#create(topic)
      const random = Array.from({ length }, () => this.#random.pick(steps))
      for (const step of ['write', 'write', 'copyDisk', ...random, 'backUp']) {
        this.trace.push(step)
        await this[step](this.#random.pick(topics))
      }
      await this.#check(await listBackupIds(this.#store))
    } finally {
      await this.#stop()
    }
  }

  async #create(topic: string): Promise<void> {
    const configs = { ...compacted, 'cleanup.policy': topic === 'table' ? 'compact,delete' : 'delete' }
    await this.#node.admin.createTopic(topic, { partitions: topic === 'table' ? 2 : 1, configs })
    this.#knowledge.compacted[topic === 'table' ? 'add' : 'delete'](topic)
  }

  #records() {
    return Array.from({ length: 1 + this.#random.below(6) }, () => ({
      key: `k${this.#random.below(5)}`,
      value: this.#random.below(5) === 0 ? null : `v${this.#timestamp}`,
      timestamp: (this.#timestamp += 10),
    }))
  }

  async write(topic: string): Promise<void> {
    for (let batches = 1 + this.#random.below(3); batches > 0; batches--) {
      const records = this.#records()
      await this.#node.producer.send(topic, records)
      for (const { timestamp } of records) this.#knowledge.committed.add(timestamp)
    }
  }

  /** Begins a transaction in both topics, which may stay open, or ends the writer's open one. */
  async transact(): Promise<void> {
    const writer = this.#random.below(2)
    if (!this.#open.has(writer)) {
      const transaction = await this.#node.writers[writer].beginTransaction()
      const records = topics.map(() => this.#records())
      for (const [index, topic] of topics.entries()) await transaction.send(topic, records[index])
      this.#open.set(writer, async (outcome) => {
        this.#open.delete(writer)
        await transaction[outcome]()
        if (outcome === 'commit') for (const { timestamp } of records.flat()) this.#knowledge.committed.add(timestamp)
      })
      if (this.#random.below(2) === 0) return
    }
    await this.#open.get(writer)?.(this.#random.pick(['commit', 'commit', 'abort']))
  }

  async #abortAll(): Promise<void> {
    for (const end of this.#open.values()) await end('abort')
  }

  /** Returns a random position in a partition. */
  async #position(topic: string) {
    const { partition, from, to } = this.#random.pick(await rangesOf(this.#node.client, topic))
    return { topic, partition, nextOffset: from + Math.floor((this.#random.below(5) / 4) * (to - from)) }
  }

  async commitOffset(topic: string): Promise<void> {
    await this.#node.admin.alterGroupOffsets('group', [await this.#position(topic)])
  }

  async deleteRecords(topic: string): Promise<void> {
    await this.#node.admin.deleteRecords(await this.#position(topic))
  }

  compact(): Promise<void> {
    return this.#node.compact()
  }

  /** Enables compaction by mistake, and disables it again. */
  async switchPolicy(): Promise<void> {
    this.#knowledge.compacted.add('log')
    await this.#node.admin.alterConfigs({ type: 'topic', name: 'log' }, { 'cleanup.policy': 'compact,delete' })
    await this.compact()
    await this.#node.admin.alterConfigs({ type: 'topic', name: 'log' }, { 'cleanup.policy': 'delete' })
  }

  async recreate(topic: string): Promise<void> {
    await this.#abortAll()
    await this.#node.admin.deleteTopic(topic)
    await this.#create(topic)
  }

  /** Takes a snapshot of the running node, or copies its disk after a graceful shutdown. */
  async copyDisk(): Promise<void> {
    const isStopped = this.#random.below(3) === 0
    if (isStopped) await this.#stop()
    this.#copy = { disk: await this.#node.disk.copy(), knowledge: structuredClone(this.#knowledge) }
    if (isStopped) this.#node = await startOn(this.#node.disk)
  }

  /** Returns to the copied disk, with or without `quorum recover`. */
  async rollBack(): Promise<void> {
    if (this.#copy === undefined) return
    const disk = await this.#copy.disk.copy()
    await this.#stop()
    if (this.#random.below(2) === 0) await recover(disk)
    this.#knowledge = structuredClone(this.#copy.knowledge)
    this.#node = await startOn(disk)
  }

  /** Backs up a mistake, undoes it with a copy of the disk, and backs up again. Random steps rarely do all of that. */
  async undoMistake(topic: string): Promise<void> {
    const mistake = this.#random.pick(['deleteRecords', 'deleteRecords', 'switchPolicy'])
    for (const step of ['write', 'copyDisk', mistake, 'backUp', 'rollBack', 'backUp']) await this[step](topic)
  }

  /** Loses the disk. The location must reject the successor, into which the newest backup is then restored. */
  async wipe(): Promise<void> {
    const ids = await listBackupIds(this.#store)
    const newest = this.#expected.get(ids.at(-1) ?? 0)
    if (newest === undefined) return
    await this.#stop()
    this.#node = await startOn()
    await rejects(this.#createBackup(false), /has the backups of an earlier cluster/)
    await this.#check(ids)
    await this.#restore(ids.at(-1) as number, this.#node)
    this.#knowledge = structuredClone({ committed: newest.committed, compacted: newest.compacted })
    this.#store = new MemoryStore()
    this.#expected.clear()
    this.#copy = undefined
  }

  async #stop(): Promise<void> {
    await this.#abortAll()
    await this.#node.stop()
  }

  #createBackup(isFull: boolean) {
    return createBackup({
      cluster: this.#node.client,
      store: this.#store,
      timeoutMs,
      isFull,
      checkpointMs: 0,
      ...reporter,
    })
  }

  async backUp(): Promise<void> {
    const read = () => readContents(this.#node, 'group', this.#knowledge.committed)
    const before = await read()
    const isFull = this.#random.below(6) === 0
    await this.#maybeInterrupted(10, () => this.#createBackup(isFull))
    const expected = { before, after: await read(), ...structuredClone(this.#knowledge) }
    // An interrupted run may have stored its manifest.
    for (const id of await listBackupIds(this.#store)) if (!this.#expected.has(id)) this.#expected.set(id, expected)
  }

  async prune(): Promise<void> {
    if (this.#expected.size === 0) return
    const keep = { count: 1 + this.#random.below(3), since: Infinity }
    await this.#check((await planPruning(this.#store, keep, reporter)).deleted)
    await this.#maybeInterrupted(12, () => pruneBackups(this.#store, keep, reporter))
  }

  /** Sometimes makes all operations of the store fail from a random one on. Returns whether `work` has succeeded. */
  async #maybeInterrupted(maxOperations: number, work: () => Promise<unknown>): Promise<boolean> {
    let left = this.#random.below(3) === 0 ? this.#random.below(maxOperations) : Infinity
    // Locks are exempt, because the lock of this process would not count as dead.
    this.#store.before = (_, name) => !name.startsWith('locks') && left-- <= 0 && Promise.reject(interruption)
    try {
      await work()
      return true
    } catch (error) {
      if (error !== interruption && error.cause !== interruption) throw error
      this.trace.push('(interrupted)')
      return false
    } finally {
      this.#store.before = () => {}
    }
  }

  async #restore(id: number, { client: cluster }: ModelNode): Promise<void> {
    const manifest = await readManifest(this.#store, id)
    const source = { store: this.#store, manifest, topics: selectedTopics(manifest, {}), ...reporter }
    const job = { ...source, cluster, timeoutMs, includesGroups: true, settings: 'ifNew', offsetGap: 0 } as const
    const restore = async () => executeRestore(job, await planRestore(job), '')
    if (!(await this.#maybeInterrupted(6, restore))) await restore()
  }

  async #check(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      this.trace.push(`(restore ${id})`)
      await this.#restore(id, this.#target)
      const restored = await readContents(this.#target, 'group')
      for (const topic of topics) await this.#target.admin.deleteTopic(topic)
      const expected = this.#expected.get(id) as Expected
      requireRestored(restored, expected)
      if (
        expected.after.partitions.some(
          ({ records }, index) => records.length < restored.partitions[index].records.length,
        )
      )
        this.trace.push('(compacted since the copy)')
    }
  }
}
