/** `samsa mirror run`: creates the topics in the target, and keeps a mirror running. */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import { isTransient } from '../../../client/errors.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { hasTransactions } from '../../../client/producer/transactional-producer.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { delay } from '../../../io/delay.ts'
import { exit, type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { Mirror, type MirrorOptions, type MirrorStatus } from '../../mirror/mirror.ts'
import { partitionName, type Route } from '../../mirror/route.ts'
import type { CopyPlan } from '../../topics-file/copy-plan.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { printJson, say, sayFailure } from '../shared/output.ts'
import { loadRecordMap } from '../shared/record-map.ts'
import { requireSeparateRegistries } from '../shared/schemas-topic.ts'
import { warnOfMissingTransactions } from '../shared/startup-failure.ts'
import { withRoute } from './clusters.ts'
import type { MirrorFlags } from './flags.ts'
import { ProgressReport } from './progress-report.ts'
import { layoutOf, requireGroups, type SelectedTopic, selectTopics } from './selection.ts'
import { TargetSetup } from './target-setup.ts'

/** The shortest pause between two checks for new topics, partitions, configs and cutovers. */
const topicsMs = 5000
/** The pause is also this many times the duration of a check, up to a limit, to spare clusters with many topics. */
const [topicsPauseFactor, maxTopicsMs] = [20, 30_000]
const statusMs = 100
/** Every problem is printed when it occurs, but only this many are kept for the result. */
const maxListedProblems = 100

type Writing = Pick<MirrorOptions, 'change' | 'isTransactional'>

/** Mirrors until it is interrupted, until all topics are cut over, or until `--exit-at-end` ends it. */
export async function mirror(flags: MirrorFlags): Promise<number> {
  if (flags.keepOffsets === true && (flags.map ?? flags.append) !== undefined)
    throw usageFailure('--keep-offsets cannot be used with --map or --append.', 'Both change the offsets of records.')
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
  readonly #problems: string[] = []
  #groupFailures: readonly Failure[] = []
  /** The selected topics that are not cut over. */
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
  }

  async run(): Promise<number> {
    const { json, exitAtEnd, dryRun, map } = this.#flags
    const change = await loadRecordMap(map)
    await requireGroups(this.#route, this.#flags, this.#timeoutMs)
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
    const problems = [...this.#problems, ...this.#groupFailures.map(({ message }) => message)]
    const copied = `Copied ${plural(this.#total.records, 'record')}, ${bytes(this.#total.bytes)}`
    if (json === true) printJson({ ...this.#total, problems })
    else say(problems.length === 0 ? `${copied}.` : `${copied}, but the copy is incomplete; see the errors above.`)
    if (problems.length > 0) return this.#groupFailures[0]?.exitCode ?? exit.failed
    return interrupted.happened() && exitAtEnd === true ? exit.interrupted : exit.ok
  }

  #preview({ steps: changes, notes }: CopyPlan): number {
    const { rename } = this.#route
    const names = this.#topics.map(({ name }) => name)
    const would = names.map((name) => `copy topic "${name}"${rename(name) === name ? '' : ` to "${rename(name)}"`}.`)
    const json = { topics: names.map(rename), changes, notes }
    showPreview({ json, would, notChecked: ['the records', permission] }, this.#flags)
    return exit.ok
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
    const selected = await selectTopics(this.#route, this.#flags, this.#timeoutMs)
    const topics = selected.filter(({ state }) => state !== 'cut-over' || this.#flags.keepOffsets !== true)
    if (layoutOf(topics) !== layoutOf(this.#topics)) await this.#requireSeparateRegistries(topics)
    const plan = await this.#setup.applyTopics(topics)
    this.#topics = topics
    if (topics.length === 0 && selected.length > 0) {
      this.#report.say('All selected topics have been cut over.')
      this.#stop()
    }
    return plan
  }

  #requireSeparateRegistries(topics: readonly SelectedTopic[]): Promise<void> {
    const { target, groupId, rename } = this.#route
    const isResuming = async (): Promise<boolean> =>
      (await committedOffsets(new GroupCoordinator(target, groupId), this.#timeoutMs)).some(
        ({ topic }) => topic === schemasTopic,
      )
    const unrelated = topics.filter(({ state, returnMarks }) => state === 'open' && returnMarks.length === 0)
    return requireSeparateRegistries(
      target,
      unrelated.map(({ name }) => rename(name)),
      this.#timeoutMs,
      isResuming,
    )
  }

  /** Mirrors the current topics until they change. */
  async #runRound(writing: Writing): Promise<void> {
    const round = (this.#round = new AbortController())
    const copying = this.#topics.length === 0 ? [] : [this.#copy(writing, round.signal)]
    const jobs = [...copying, this.#watchTopics(round.signal)].map((job) => job.finally(() => round.abort()))
    for (const outcome of await Promise.allSettled(jobs))
      if (outcome.status === 'rejected') throw failureOf(outcome.reason)
  }

  async #watchTopics(signal: AbortSignal): Promise<void> {
    const layout = layoutOf(this.#topics)
    for (let pauseMs = topicsMs; layoutOf(this.#topics) === layout;) {
      await delay(this.#route.source.deps.clock, pauseMs, signal)
      if (signal.aborted) return
      const startedAt = performance.now()
      await this.#updateTopics().catch((error: unknown) => {
        const failure = failureOf(error)
        if (failure.exitCode !== exit.unreachable && !isTransient(failure.cause)) throw error
        this.#report.onRetry(failure)
      })
      pauseMs = Math.min(maxTopicsMs, Math.max(topicsMs, topicsPauseFactor * (performance.now() - startedAt)))
    }
  }

  async #copy(writing: Writing, signal: AbortSignal): Promise<void> {
    const { keepOffsets, append, exitAtEnd } = this.#flags
    const topics = this.#topics
    const mirror = new Mirror({
      ...this.#route,
      ...writing,
      topics: topics.map(({ name }) => name),
      reservations: new Map(keepOffsets === true ? topics.map(({ name, reservation }) => [name, reservation]) : []),
      sharedEnds: new Map(
        topics.flatMap(({ returnMarks }) => returnMarks.map((mark) => [partitionKey(mark), mark.offset])),
      ),
      appends: append === true,
      ...(exitAtEnd === true && { measureMs: 2 * statusMs }),
      onRetry: this.#report.onRetry,
      onProblem: (message) => this.#addProblem(message),
    })
    signal.addEventListener('abort', () => void mirror.close())
    const timer = this.#watchStatus(mirror)
    await mirror.run().finally(() => clearInterval(timer))
    this.#showGroupFailures(mirror.status())
    this.#total = this.#totalWith(mirror.status())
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
      this.#report.show(`${plural(partitions, 'partition')}, ${plural(total.records, 'record')}${rates}, ${lagText}`, {
        partitions,
        ...total,
      })
      this.#showGroupFailures(status)
      if (blocked.length === 0) unblockedAt = now
      if (this.#flags.exitAtEnd !== true || this.#isStopped) return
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
