/** `samsa mirror run`: creates the topics in the target, and keeps a mirror running. */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { hasTransactions } from '../../../client/producer/transactional-producer.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { delay } from '../../../io/delay.ts'
import { exit, type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { markedEnd } from '../../mirror/migration-state.ts'
import { Mirror, type MirrorOptions, type MirrorStatus } from '../../mirror/mirror.ts'
import { partitionName, type Route } from '../../mirror/route.ts'
import { isolateFailures, isTemporary, TopicFailure } from '../../mirror/topic-failure.ts'
import type { CopyPlan } from '../../topic-changes/copy-plan.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { printJson, say, sayFailure } from '../shared/output.ts'
import { loadRecordMap } from '../shared/record-map.ts'
import { requireSeparateRegistries } from '../shared/schemas-topic.ts'
import { warnOfMissingTransactions } from '../shared/startup-failure.ts'
import { withAdvice } from './advice.ts'
import { withRoute } from './clusters.ts'
import type { MirrorFlags } from './flags.ts'
import { ParkedTopics } from './parked-topics.ts'
import { ProgressReport } from './progress-report.ts'
import { layoutOf, checkNames, type SelectedTopic, selectTopics } from './selection.ts'
import type { SchemaTransfer } from '../../common/schema-copies/schema-transfer.ts'
import { requireRegistries, schemaTransfer } from './schemas.ts'
import { TargetSetup } from './target-setup.ts'

/** The shortest pause between two checks for new topics, partitions, configs and cutovers. */
const topicsMs = 5000
/** The pause is also this many times the duration of a check, up to a limit, to spare clusters with many topics. */
const [topicsPauseFactor, maxTopicsMs] = [20, 30_000]
const statusMs = 100
/** Every problem is printed when it occurs, but only this many are kept for the result. */
const maxListedProblems = 100

type Writing = Pick<MirrorOptions, 'change' | 'isTransactional'>

/** Mirrors until it is interrupted, until all topics are cut over or parked, or until `--exit-at-end` ends it. */
export async function mirror(flags: MirrorFlags): Promise<number> {
  if (flags.keepOffsets === true && (flags.map ?? flags.append) !== undefined)
    throw usageFailure('--keep-offsets cannot be used with --map or --append.', 'Both change the offsets of records.')
  if (flags.keepOffsets === true && flags.copySchemas === true)
    throw usageFailure(
      '--keep-offsets cannot be used with --copy-schemas.',
      'A cutover needs records with equal bytes.',
    )
  if (flags.append === true && flags.groups !== undefined)
    throw usageFailure('--append cannot be used with --groups.', 'A moved group would skip the other records.')
  return withRoute(flags, flags.dryRun === true ? 'reads' : 'changes', (route, timeoutMs) =>
    new MirrorCommand(flags.append === true ? { ...route, translates: () => false } : route, flags, timeoutMs).run(),
  )
}

class MirrorCommand {
  readonly #route: Route
  readonly #flags: MirrorFlags
  readonly #timeoutMs: number
  readonly #setup: TargetSetup
  readonly #report: ProgressReport
  readonly #parked: ParkedTopics
  readonly #schemas: SchemaTransfer
  /** The messages of the parked topics that have been printed. */
  #announced: ReadonlySet<string> = new Set()
  readonly #problems: string[] = []
  #groupFailures: readonly Failure[] = []
  /** The selected topics that are neither cut over nor parked. */
  #topics: readonly SelectedTopic[] = []
  #round = new AbortController()
  #isStopped = false
  #total: Pick<MirrorStatus, 'records' | 'bytes' | 'lag'> = { records: 0, bytes: 0, lag: 0 }

  constructor(route: Route, flags: MirrorFlags, timeoutMs: number) {
    this.#route = route
    this.#flags = flags
    this.#timeoutMs = timeoutMs
    this.#setup = new TargetSetup(route, flags, timeoutMs)
    this.#report = new ProgressReport(flags)
    this.#schemas = schemaTransfer(route, flags, timeoutMs, (text) => this.#report.say(text))
    this.#parked = new ParkedTopics(route, timeoutMs)
  }

  async run(): Promise<number> {
    const { json, exitAtEnd, dryRun, map } = this.#flags
    const change = this.#schemas.before(await loadRecordMap(map))
    if (this.#flags.copySchemas === true) await requireRegistries(this.#route, this.#timeoutMs)
    await checkNames(this.#route, this.#flags, this.#timeoutMs)
    const plan = await this.#updateTopics()
    await this.#setup.applySecurity()
    if (dryRun === true) return this.#preview(plan)
    const writing = { change, isTransactional: await this.#usesTransactions() }
    const interrupted = onInterrupt(() => this.#stop(), ['SIGINT', 'SIGTERM'])
    try {
      while (!this.#isStopped && (exitAtEnd !== true || this.#topics.length > 0)) await this.#runRound(writing)
    } finally {
      interrupted.removeListeners()
      this.#report.clear()
    }
    const failures = [...this.#parked.failures, ...this.#groupFailures]
    const problems = [...this.#problems, ...failures.map(({ message }) => message)]
    const copied = `Copied ${plural(this.#total.records, 'record')}, ${bytes(this.#total.bytes)}`
    if (json === true) printJson({ ...this.#total, problems })
    else say(problems.length === 0 ? `${copied}.` : `${copied}, but the copy is incomplete; see the errors above.`)
    if (problems.length > 0) return failures[0]?.exitCode ?? exit.failed
    return interrupted.happened() && exitAtEnd === true ? exit.interrupted : exit.ok
  }

  #preview({ steps: changes, notes }: CopyPlan): number {
    const { rename } = this.#route
    const names = this.#topics.map(({ name }) => name)
    const would = names.map((name) => `copy topic "${name}"${rename(name) === name ? '' : ` to "${rename(name)}"`}.`)
    const json = { topics: names.map(rename), changes, notes }
    showPreview({ json, would, notChecked: ['the records', permission] }, this.#flags)
    return this.#parked.failures[0]?.exitCode ?? exit.ok
  }

  async #usesTransactions(): Promise<boolean> {
    if (this.#flags.keepOffsets === true) return false
    await warnOfMissingTransactions(this.#route.target, this.#timeoutMs)
    const isTransactional = await hasTransactions(this.#route.target)
    if (!isTransactional)
      say('The target does not support transactions, so some records may be copied twice after a failure.')
    else if (this.#flags.exitAtEnd !== true)
      say('Consumers in the target must use isolation.level=read_committed, or they may read some records twice.')
    return isTransactional
  }

  #stop(): void {
    this.#isStopped = true
    this.#round.abort()
  }

  /** Reads the selected topics again, and prepares the target for them. */
  async #updateTopics(): Promise<CopyPlan> {
    const { keepOffsets, append, dryRun } = this.#flags
    const earlier = [...this.#topics.map(({ name }) => name), ...this.#parked.failures.map(({ topic }) => topic)]
    const selected = await selectTopics(this.#route, this.#flags, this.#timeoutMs, earlier)
    // The translation of ids replaces the copy of the whole registry.
    const isCopied = ({ name }: SelectedTopic): boolean =>
      this.#flags.copySchemas !== true || this.#route.rename(name) !== schemasTopic
    const selection = { ...selected, topics: selected.topics.filter(isCopied) }
    const action = keepOffsets === true ? 'keep-offsets' : append === true ? 'append' : 'renumber'
    let topics: readonly SelectedTopic[] = this.#parked
      .update(selection, action)
      .filter(({ state }) => state !== 'cut-over' || keepOffsets !== true)
    if (layoutOf(topics) !== layoutOf(this.#topics)) topics = this.#park(topics, await this.#registryFailures(topics))
    const plan = await this.#setup.applyTopics(topics)
    this.#topics = this.#park(topics, plan.failures)
    // The other topics must continue even if the notes cannot be written. The next update retries.
    if (dryRun !== true) await this.#parked.publish(selection.topics).catch(this.#report.onRetry)
    this.#announceParked()
    if (this.#topics.length === 0 && selection.topics.length > 0) {
      this.#report.say('All selected topics have been cut over.')
      this.#stop()
    }
    return plan
  }

  /** Parks the topics that have failed, and returns the others. */
  #park(topics: readonly SelectedTopic[], failures: readonly TopicFailure[]): readonly SelectedTopic[] {
    for (const failure of failures) {
      const topic = topics.find(({ name }) => name === failure.topic)
      if (topic !== undefined) this.#parked.park(topic, failure)
    }
    return topics.filter((topic) => !this.#parked.has(topic))
  }

  /** Prints the new failures of parked topics. If nothing is left to copy, it throws one of them. */
  #announceParked(): void {
    const { failures } = this.#parked
    const fatal = this.#topics.length === 0 ? failures[0] : undefined
    for (const failure of failures) {
      if (failure === fatal || this.#announced.has(failure.message)) continue
      this.#report.clear()
      sayFailure(withAdvice(failure, this.#flags), this.#flags)
      if (fatal === undefined) say(`Topic "${failure.topic}" is parked, and the other topics continue.`)
    }
    this.#announced = new Set(failures.map(({ message }) => message))
    if (fatal !== undefined) throw fatal
  }

  async #refreshTopics(): Promise<void> {
    try {
      await this.#updateTopics()
    } catch (error) {
      if (error instanceof TopicFailure || !isTemporary(error)) throw error
      this.#report.onRetry(failureOf(error))
      this.#announceParked()
    }
  }

  #registryFailures(topics: readonly SelectedTopic[]): Promise<readonly TopicFailure[]> {
    const { target, groupId, rename } = this.#route
    const isResuming = async (): Promise<boolean> =>
      (await committedOffsets(new GroupCoordinator(target, groupId), this.#timeoutMs)).some(
        ({ topic }) => topic === schemasTopic,
      )
    const unrelated = topics.flatMap(({ name, state }) => (state === 'open' ? name : []))
    return isolateFailures(unrelated, (names) =>
      requireSeparateRegistries(target, names.map(rename), this.#timeoutMs, isResuming),
    )
  }

  /** Mirrors the current topics until they change. */
  async #runRound(writing: Writing): Promise<void> {
    const round = (this.#round = new AbortController())
    const topics = this.#topics
    const copying = topics.length === 0 ? undefined : this.#copy(writing, round.signal).finally(() => round.abort())
    const watching = this.#watchTopics(round.signal).finally(() => round.abort())
    for (const outcome of await Promise.allSettled([copying, watching]))
      if (outcome.status === 'rejected') throw failureOf(outcome.reason)
    const failures = (await copying) ?? []
    if (failures.length === 0) return
    this.#topics = this.#park(topics, failures)
    await this.#refreshTopics()
  }

  async #watchTopics(signal: AbortSignal): Promise<void> {
    const layout = layoutOf(this.#topics)
    for (let pauseMs = topicsMs; layoutOf(this.#topics) === layout;) {
      await delay(this.#route.source.deps.clock, pauseMs, signal)
      if (signal.aborted) return
      const startedAt = performance.now()
      await this.#refreshTopics()
      pauseMs = Math.min(maxTopicsMs, Math.max(topicsMs, topicsPauseFactor * (performance.now() - startedAt)))
    }
  }

  /** Returns the failures of the topics that have ended the round. */
  async #copy(writing: Writing, signal: AbortSignal): Promise<readonly TopicFailure[]> {
    const { keepOffsets, append, exitAtEnd, clearInvalidTimestamps } = this.#flags
    const topics = this.#topics
    const mirror = new Mirror({
      ...this.#route,
      ...writing,
      schemas: topics.some(({ name }) => this.#route.rename(name) === schemasTopic) ? undefined : this.#schemas,
      topics: topics.map(({ name }) => name),
      reservations: new Map(keepOffsets === true ? topics.map(({ name, reservation }) => [name, reservation]) : []),
      sharedEnds: new Map(
        topics
          .filter(({ state }) => state === 'returning')
          .flatMap(({ name: topic, source, returnMarks }) =>
            source.replicas.map((_, partition) => [
              partitionKey({ topic, partition }),
              markedEnd(returnMarks, partition),
            ]),
          ),
      ),
      appends: append === true,
      ...(exitAtEnd === true && { measureMs: 2 * statusMs }),
      onRetry: this.#report.onRetry,
      onClearedTimestamp: clearInvalidTimestamps && ((message) => this.#report.say(message)),
      onProblem: (message) => this.#addProblem(message),
    })
    signal.addEventListener('abort', () => void mirror.close())
    const timer = this.#watchStatus(mirror)
    try {
      await mirror.run()
    } catch (error) {
      if (!(error instanceof TopicFailure)) throw error
    } finally {
      clearInterval(timer)
    }
    this.#showGroupFailures(mirror.status())
    this.#total = this.#totalWith(mirror.status())
    return [...mirror.failedTopics.values()]
  }

  #watchStatus(mirror: Mirror): NodeJS.Timeout {
    let last = { ...this.#total, at: performance.now() }
    let [rates, unblockedAt] = ['', last.at]
    return setInterval(() => {
      const [status, now] = [mirror.status(), performance.now()]
      const { partitions, lag, blocked, isCaughtUp } = status
      const total = this.#totalWith(status)
      if (now - last.at > 2000) {
        const rate = (of: 'records' | 'bytes'): number => ((total[of] - last[of]) / (now - last.at)) * 1000
        rates = `, ${count(rate('records'))} records/s, ${bytes(rate('bytes'))}/s`
        last = { ...total, at: now }
      }
      const lagText = `lag ${lag === null ? 'unknown' : count(lag)}`
      const parked = this.#announced.size
      const parkedText = parked === 0 ? '' : `, ${plural(parked, 'topic')} parked`
      this.#report.show(
        `${plural(partitions, 'partition')}, ${plural(total.records, 'record')}${rates}, ${lagText}${parkedText}`,
        {
          partitions,
          parked,
          ...total,
        },
      )
      this.#showGroupFailures(status)
      if (blocked.length === 0) unblockedAt = now
      if (this.#flags.exitAtEnd !== true || this.#isStopped || mirror.failedTopics.size > 0) return
      if (!isCaughtUp && now - unblockedAt < this.#timeoutMs) return
      for (const partition of blocked)
        this.#addProblem(
          `the last records of ${partitionName(partition)} were not copied, because a transaction is open in the source.`,
        )
      this.#stop()
    }, statusMs)
  }

  #totalWith({ records, bytes: size, lag }: MirrorStatus): Pick<MirrorStatus, 'records' | 'bytes' | 'lag'> {
    return { records: this.#total.records + records, bytes: this.#total.bytes + size, lag }
  }

  #addProblem(message: string): void {
    this.#report.say(`samsa: ${message}`)
    if (this.#problems.length < maxListedProblems) this.#problems.push(message)
  }

  #showGroupFailures({ groupFailures }: MirrorStatus): void {
    const shown = new Set(this.#groupFailures.map(({ message }) => message))
    this.#groupFailures = groupFailures
    for (const failure of groupFailures.filter(({ message }) => !shown.has(message))) {
      this.#report.clear()
      sayFailure(failure, this.#flags)
    }
  }
}
