/** One random history of a cluster and its backups. It throws as soon as a backup does not restore what it should. */
import { deepStrictEqual, ok, rejects } from 'node:assert'
import { createBackup } from '../../../../lib/tools/backup/create.ts'
import { Cutter } from '../../../../lib/tools/backup/cut.ts'
import { gapsOf, listBackupIds, readManifest } from '../../../../lib/tools/backup/manifest.ts'
import { planPruning, pruneBackups } from '../../../../lib/tools/backup/prune.ts'
import { planRestore } from '../../../../lib/tools/backup/restore/plan.ts'
import { executeRestore } from '../../../../lib/tools/backup/restore/restore.ts'
import { selectedTopics } from '../../../../lib/tools/cli/restore/selection.ts'
import type { MemoryDisk } from '../../../../storage/memory-disk.ts'
import type { Seeded } from '../../../support/seed.ts'
import type { DiskFault } from '../failing-disk.ts'
import { MemoryStore } from '../memory-store.ts'
import { compacted, rangesOf } from '../support.ts'
import { type Expected, type Knowledge, nameOf, readContents, requireRestored } from './contents.ts'
import { type ModelNode, recover, startOn, startPair } from './node.ts'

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
  /** In some histories, a second broker has the only replica of table/1. Those histories do not replace disks. */
  #pair: Awaited<ReturnType<typeof startPair>> | undefined
  /** The values of the records that backups cannot read. */
  readonly #corrupt = new Map<string, DiskFault>()
  #knowledge: Knowledge = { committed: new Set(), compacted: new Set() }
  #copy: { readonly disk: MemoryDisk; readonly knowledge: Knowledge } | undefined
  #store = new MemoryStore()
  readonly #expected = new Map<number, Expected>()
  /** The open transaction of each writer, as a function that ends it. */
  readonly #open = new Map<number, (outcome: 'commit' | 'abort') => Promise<void>>()
  #hadGaps = false
  #timestamp = Date.now() - 3_600_000

  /** The backups are restored into `target`, which is empty again afterwards. */
  constructor(random: Seeded, target: ModelNode) {
    this.#random = random
    this.#target = target
  }

  async run(length: number, brokers: 1 | 2): Promise<void> {
    const weights = {
      ...{ write: 6, transact: 4, commitOffset: 1, compact: 3, deleteRecords: 3, switchPolicy: 1, recreate: 1 },
      ...{ backUp: 8, prune: 2, corrupt: 3, repair: 2 },
      ...(brokers === 1 ? { copyDisk: 1, rollBack: 1, undoMistake: 2, wipe: 1 } : { backUpOffline: 4 }),
    }
    const steps = Object.entries(weights).flatMap(([name, weight]) => Array<string>(weight).fill(name))
    this.#pair = brokers === 2 ? await startPair() : undefined
    this.#node = this.#pair?.first ?? (await startOn())
    try {
      for (const topic of topics) await this.#create(topic)
      const random = Array.from({ length }, () => this.#random.pick(steps))
      const [first, last] = brokers === 1 ? ['copyDisk', 'backUp'] : ['write', 'backUpOffline']
      for (const step of ['write', 'write', first, ...random, 'corrupt', last, 'repair', 'backUp']) {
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
    const assignments = topic === 'table' ? [[1], [this.#pair === undefined ? 1 : 2]] : [[1]]
    await this.#node.admin.createTopic(topic, { assignments, configs })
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

  async compact(): Promise<void> {
    await this.#node.compact()
    await this.#pair?.second.compact()
  }

  /** Makes a record unreadable for the following backups, which the model can still read in between. */
  async corrupt(): Promise<void> {
    const { partitions } = await readContents(this.#node, 'group')
    const values = partitions.flatMap(({ records }) => records.flatMap(({ value }) => value ?? []))
    if (values.length > 0)
      this.#corrupt.set(this.#random.pick(values), this.#random.pick(['flippedBit', 'flippedBit', 'badSector']))
  }

  repair(): void {
    if (this.#random.below(2) === 0) this.#corrupt.clear()
    else this.#corrupt.delete([...this.#corrupt.keys()][0])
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
    await this.#pair?.second.stop()
    await this.#node.stop()
  }

  #createBackup(isFull: boolean) {
    return createBackup({
      cluster: this.#node.client,
      store: this.#store,
      timeoutMs,
      isFull,
      maxOutageMs: 0,
      checkpointMs: 0,
      ...reporter,
    })
  }

  backUp(): Promise<void> {
    return this.#backUp([], (work) => work())
  }

  backUpOffline(): Promise<void> {
    const pair = this.#pair!
    return this.#backUp(['table/1'], async (work) => {
      await pair.second.stop()
      await work().finally(async () => (pair.second = await pair.startSecond()))
    })
  }

  async #backUp(offline: readonly string[], during: (work: () => Promise<void>) => Promise<void>): Promise<void> {
    const read = () => readContents(this.#node, 'group', this.#knowledge.committed)
    const before = await read()
    const isFull = this.#random.below(6) === 0
    // The backups do not wait for outages, so wait here until all partitions are served and all commits have ended.
    for (const connection of (await new Cutter(this.#node.client).take(timeoutMs)).connections) connection.close()
    await during(async () => {
      for (const [value, fault] of this.#corrupt) this.#node.faults.set(value, fault)
      await this.#maybeInterrupted(10, () => this.#createBackup(isFull))
      this.#node.faults.clear()
    })
    const expected = { before, after: await read(), ...structuredClone(this.#knowledge) }
    // An interrupted run may have stored its manifest.
    for (const id of await listBackupIds(this.#store)) {
      if (this.#expected.has(id)) continue
      this.#expected.set(id, expected)
      await this.#requireCauses(id, offline)
    }
  }

  /** Throws if a backup has a gap that no current fault explains, such as one that it should have filled. */
  async #requireCauses(id: number, offline: readonly string[]): Promise<void> {
    const gaps = gapsOf(await readManifest(this.#store, id))
    deepStrictEqual(gaps.filter(({ reason }) => reason === 'offline').map(nameOf), offline)
    const { partitions } = await readContents(this.#node, 'group')
    for (const gap of gaps) {
      this.trace.push(`(${gap.reason})`)
      // A bad sector also fails the reads of neighbouring records.
      if (gap.to === null || [...this.#corrupt.values()].includes('badSector')) continue
      const { from, records } = partitions.find((partition) => nameOf(partition) === nameOf(gap))!
      // The start of a log can be inside a batch, and after its corrupt record.
      const isFirst = gap.from === from
      const isCorrupt = ({ offset, value }) => offset >= gap.from && offset < gap.to! && this.#corrupt.has(value)
      ok(records.some(isCorrupt) || (isFirst && this.#corrupt.size > 0), `a fault explains ${JSON.stringify(gap)}`)
    }
    if (gaps.length === 0 && this.#hadGaps) this.trace.push('(filled)')
    this.#hadGaps = gaps.length > 0
  }

  async prune(): Promise<void> {
    if (this.#expected.size === 0) return
    const keep = { count: 1 + this.#random.below(3), since: Infinity }
    await this.#check((await planPruning(this.#store, keep, reporter)).deleted)
    const complete = await this.#lastComplete()
    await this.#maybeInterrupted(12, () => pruneBackups(this.#store, keep, reporter))
    deepStrictEqual(await this.#lastComplete(), complete, 'the last complete backup stays')
  }

  async #lastComplete(): Promise<number | undefined> {
    for (const id of (await listBackupIds(this.#store)).toReversed())
      if (gapsOf(await readManifest(this.#store, id)).length === 0) return id
    return undefined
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
      requireRestored(restored, expected, gapsOf(await readManifest(this.#store, id)))
      if (
        expected.after.partitions.some(
          ({ records }, index) => records.length < restored.partitions[index].records.length,
        )
      )
        this.trace.push('(compacted since the copy)')
    }
  }
}
