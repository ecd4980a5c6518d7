/** `samsa mirror`: creates the topics in the target, and keeps a mirror running. */
import type { MirrorFlags } from './flags.ts'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { requireSeparateRegistries } from '../shared/schemas-topic.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { hasTransactions } from '../../../client/producer/transactional-producer.ts'
import { Mirror, type MirrorStatus } from '../../mirror/mirror.ts'
import { applyTopics } from '../topic/apply.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { exit, failureOf, noSuchTopic, usageFailure } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { printJson, Progress, say } from '../shared/output.ts'
import { parseTopics } from '../../topics-file/parse.ts'
import { readTopicStates } from '../../topics-file/topic-states.ts'
import { topicsFile } from '../../topics-file/write.ts'
import { loadRecordMap } from '../shared/record-map.ts'
import { startupFailure, warnOfMissingTransactions } from '../shared/startup-failure.ts'
import { joinedTopics, renaming, requireRenamed } from '../shared/renames.ts'

/** How often the source is checked for new topics, partitions and configs. */
const topicsMs = 30_000
const statusMs = 500

/** Mirrors until it is interrupted, or until `--exit-at-end` ends it. */
export async function mirror(flags: MirrorFlags): Promise<number> {
  const { from, to } = flags
  if (from === undefined && to === undefined)
    throw usageFailure(
      'neither a source nor a target was specified.',
      'Specify the source with --from, the target with --to, or both.',
    )
  const withBootstrap = (bootstrap: string | undefined, addressFlag: string) =>
    bootstrap === undefined ? flags : { ...flags, bootstrap, addressFlag }
  return withCluster(withBootstrap(from, '--from'), (source, timeoutMs) =>
    withCluster(withBootstrap(to, '--to'), async (target) => {
      await warnOfMissingTransactions(target, timeoutMs)
      return new MirrorCommand(source, target, flags, timeoutMs).run().catch((error: unknown) => {
        const topics = flags.topics === undefined ? '' : ` on ${flags.topics.join(',')}`
        throw startupFailure(error, `mirror ${flags.group}${topics}`)
      })
    }),
  )
}

class MirrorCommand {
  readonly #source: Cluster
  readonly #target: Cluster
  readonly #flags: MirrorFlags
  readonly #timeoutMs: number
  readonly #progress = new Progress()
  #mirror: Mirror | undefined
  #isStopped = false
  /** Whether source and target are the same cluster. */
  #isWithin = false
  #records = 0
  #bytes = 0

  constructor(source: Cluster, target: Cluster, flags: MirrorFlags, timeoutMs: number) {
    this.#source = source
    this.#target = target
    this.#flags = flags
    this.#timeoutMs = timeoutMs
  }

  async run(): Promise<number> {
    const { rename, json, exitAtEnd } = this.#flags
    const change = await loadRecordMap(this.#flags.map)
    const [source, target] = await Promise.all([this.#clusterId(this.#source), this.#clusterId(this.#target)])
    this.#isWithin = source === target
    if (this.#isWithin && rename === undefined)
      throw usageFailure('source and target are the same cluster.', 'Use --rename to copy topics within one cluster.')
    requireRenamed(rename, [...(await this.#states()).keys()])
    this.#requireSeparate(Object.keys(await this.#topics()))
    await this.#requireSeparateRegistries(await this.#topics())
    if (this.#flags.dryRun === true) return this.#preview(await this.#topics())
    const isTransactional = await hasTransactions(this.#target)
    if (!isTransactional)
      say('The target does not support transactions, so some records may be copied twice after a failure.')
    else if (exitAtEnd !== true)
      say('Consumers in the target must use isolation.level=read_committed, or they may read some records twice.')
    const interrupted = onInterrupt(() => this.#stop(), ['SIGINT', 'SIGTERM'])
    try {
      while (!this.#isStopped) {
        const topics = await this.#topics()
        if (exitAtEnd === true && Object.keys(topics).length === 0) break
        const failures = await this.#applyTopics(topics)
        if (failures !== exit.ok) return failures
        await this.#round(topics, change, isTransactional)
      }
    } finally {
      interrupted.removeListeners()
      this.#progress.clear()
    }
    if (json === true) printJson({ records: this.#records, bytes: this.#bytes })
    else say(`Copied ${plural(this.#records, 'record')}, ${bytes(this.#bytes)}.`)
    return interrupted.happened() && exitAtEnd === true ? exit.interrupted : exit.ok
  }

  async #preview(topics: ReturnType<typeof topicsFile>['topics']): Promise<number> {
    const failures = await this.#applyTopics(topics, true)
    if (failures !== exit.ok) return failures
    const rename = renaming(this.#flags.rename)
    const names = Object.keys(topics)
    const would = names.map((name) => `copy topic "${name}"${rename(name) === name ? '' : ` to "${rename(name)}"`}.`)
    showPreview({ json: { topics: names.map(rename) }, would, notChecked: ['the records', permission] }, this.#flags)
    return exit.ok
  }

  #stop(): void {
    this.#isStopped = true
    void this.#mirror?.close()
  }

  async #clusterId(cluster: Cluster): Promise<string | null> {
    return (await cluster.retry(this.#timeoutMs, () => cluster.metadata([]))).clusterId
  }

  /** Returns the source topics in the format of a topics file. */
  async #topics(): Promise<ReturnType<typeof topicsFile>['topics']> {
    const states = await this.#states()
    return topicsFile((this.#isWithin ? this.#withoutCopies(states) : states).values()).topics
  }

  async #states(): Promise<Awaited<ReturnType<typeof readTopicStates>>> {
    const { topics: names = null } = this.#flags
    const states = await readTopicStates(this.#source, names, this.#timeoutMs)
    const missing = names?.find((name) => !states.has(name))
    if (missing !== undefined) throw noSuchTopic(missing)
    return states
  }

  /** Excludes the copies when mirroring within one cluster, because they would otherwise be copied endlessly. */
  #withoutCopies<T>(topics: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
    const copies = new Set(Array.from(topics.keys(), renaming(this.#flags.rename)))
    const sources = new Map([...topics].filter(([name]) => !copies.has(name)))
    const copy = [...topics.keys()].find((name) => copies.has(name))
    if (copy !== undefined && (sources.size === 0 || this.#flags.topics !== undefined))
      throw usageFailure(
        `topic "${copy}" would be copied onto itself endlessly.`,
        'Within one cluster, give each topic a different name with --rename, and exclude the copies with --topics.',
      )
    return sources
  }

  /** Rejects topics that are renamed to the same target, because they would share one position and skip records. */
  #requireSeparate(topics: readonly string[]): void {
    const [joined] = joinedTopics(topics, renaming(this.#flags.rename))
    if (joined === undefined) return
    const [name, olds] = joined
    throw usageFailure(`${olds.join(' and ')} would both become ${name}.`, 'Give each topic a distinct name.')
  }

  #requireSeparateRegistries(topics: ReturnType<typeof topicsFile>['topics']): Promise<void> {
    const isResuming = async (): Promise<boolean> => {
      const positions = await fetchOffsets(new GroupCoordinator(this.#target, this.#flags.group), null, this.#timeoutMs)
      return positions.some(({ topic }) => topic === schemasTopic)
    }
    const names = Object.keys(topics).map(renaming(this.#flags.rename))
    return requireSeparateRegistries(this.#target, names, this.#timeoutMs, isResuming)
  }

  async #applyTopics(topics: ReturnType<typeof topicsFile>['topics'], isDryRun = false): Promise<number> {
    const rename = renaming(this.#flags.rename)
    const renamed = Object.fromEntries(Object.entries(topics).map(([name, topic]) => [rename(name), topic]))
    const declared = parseTopics(JSON.stringify({ topics: renamed })).topics.map((topic) => ({
      ...topic,
      where: 'source',
    }))
    const { brokers } = await describeCluster(this.#target, this.#timeoutMs)
    const failures = await applyTopics(this.#target, declared, brokers.length, this.#timeoutMs, { dryRun: isDryRun })
    return reportFailures(failures, this.#flags)
  }

  /** Mirrors these topics until they change in the source. */
  async #round(
    topics: ReturnType<typeof topicsFile>['topics'],
    change: Awaited<ReturnType<typeof loadRecordMap>>,
    isTransactional: boolean,
  ): Promise<void> {
    const { group, groups, rename, exitAtEnd, verbose } = this.#flags
    const mirror = new Mirror({
      source: this.#source,
      target: this.#target,
      groupId: group,
      topics: Object.keys(topics),
      rename: renaming(rename),
      change,
      translates: (groupId) => groups?.includes(groupId) ?? true,
      isTransactional,
      onRetry: (error) => verbose === true && say(`samsa: ${error.message} Retrying.`),
    })
    this.#mirror = mirror
    if (this.#isStopped) void mirror.close()
    let last = { ...mirror.status(), at: performance.now() }
    const statusTimer = setInterval(() => {
      const status = mirror.status()
      const now = performance.now()
      this.#progress.show(() => statusText(status, last, now - last.at))
      if (now - last.at > 2000) last = { ...status, at: now }
      if (exitAtEnd === true && status.isCaughtUp) this.#stop()
    }, statusMs)
    const topicsTimer = setInterval(() => {
      void this.#topics()
        .then((now) => (JSON.stringify(now) === JSON.stringify(topics) ? undefined : mirror.close()))
        .catch(() => undefined)
    }, topicsMs)
    try {
      await mirror.run()
    } catch (error) {
      throw failureOf(error)
    } finally {
      clearInterval(statusTimer)
      clearInterval(topicsTimer)
      const { records, bytes: size } = mirror.status()
      this.#records += records
      this.#bytes += size
    }
  }
}

function statusText(now: MirrorStatus, before: MirrorStatus, ms: number): string {
  const rate = (of: 'records' | 'bytes'): number => ((now[of] - before[of]) / Math.max(1, ms)) * 1000
  return `${plural(now.partitions, 'partition')}, ${plural(now.records, 'record')}, ${count(rate('records'))} records/s, ${bytes(rate('bytes'))}/s, lag ${count(now.lag)}`
}
