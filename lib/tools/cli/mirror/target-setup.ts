/** Keeps the topics of the target ready for a mirror, and copies ACLs and quotas. All functions throw Failure. */
import { plural } from '../../../common/quantities.ts'
import { usageFailure } from '../../common/failure.ts'
import type { Route } from '../../mirror/route.ts'
import { copyAcls, copyQuotas, missingAcls, missingQuotas } from '../../mirror/security.ts'
import { isolateFailures, type TopicFailure } from '../../mirror/topic-failure.ts'
import { type CopiedTopic, type CopyPlan, planCopies } from '../../topic-changes/copy-plan.ts'
import { inheritedBy } from '../../topic-changes/copy-rules.ts'
import { ownConfigs } from '../../topic-changes/plan.ts'
import { say } from '../shared/output.ts'
import { executeCopyPlan, showCopyPlan } from '../topic/copied-topics.ts'
import type { MirrorFlags, SettingsFlags } from './flags.ts'
import type { SelectedTopic } from './selection.ts'

type SetupFlags = SettingsFlags & Pick<MirrorFlags, 'keepOffsets' | 'replicas' | 'dryRun'>

/** Applies the source's settings to the target repeatedly, and prints each note only once. */
export class TargetSetup {
  readonly #route: Route
  readonly #flags: SetupFlags
  readonly #timeoutMs: number
  #notes: ReadonlySet<string> = new Set()

  constructor(route: Route, flags: SetupFlags, timeoutMs: number) {
    if (flags.copyAcls === true && flags.rename !== undefined)
      throw usageFailure('--copy-acls cannot be used with --rename.', 'The ACLs would name the wrong topics.')
    this.#route = route
    this.#flags = flags
    this.#timeoutMs = timeoutMs
  }

  /** Creates and alters the target topics, or only validates that in a dry run. */
  async applyTopics(
    topics: readonly SelectedTopic[],
  ): Promise<CopyPlan & { readonly failures: readonly TopicFailure[] }> {
    const [{ target: cluster, rename }, flags, timeoutMs] = [this.#route, this.#flags, this.#timeoutMs]
    const existing = new Map(topics.flatMap(({ target }) => (target === undefined ? [] : [[target.name, target]])))
    const choices = { configs: Object.fromEntries(flags.config ?? []), replicas: flags.replicas }
    const copies = new Map(topics.map((topic) => [topic.name, this.#copyOf(topic)]))
    const parts: CopyPlan[] = []
    const unplanned = await isolateFailures([...copies.keys()], async (names) => {
      const subset = names.flatMap((name) => copies.get(name) ?? [])
      parts.push(await planCopies(subset, { cluster, existing, ...choices, where: 'target', timeoutMs }))
    })
    const plan = {
      declared: parts.flatMap(({ declared }) => declared),
      steps: parts.flatMap(({ steps }) => steps),
      notes: parts.flatMap(({ notes }) => notes),
      brokers: parts[0]?.brokers ?? 0,
    }
    showCopyPlan({ ...plan, notes: plan.notes.filter((note) => !this.#notes.has(note)) })
    this.#notes = new Set(plan.notes)
    const rejected = await isolateFailures([...copies.keys()], (names) =>
      this.#execute(plan, new Set(names.map(rename))),
    )
    return { ...plan, failures: [...unplanned, ...rejected] }
  }

  async #execute(plan: CopyPlan, names: ReadonlySet<string>): Promise<void> {
    const declared = plan.declared.filter(({ name }) => names.has(name))
    const steps = plan.steps.filter(({ topic }) => names.has(topic))
    const [failure] = await executeCopyPlan(
      this.#route.target,
      { ...plan, declared, steps },
      this.#timeoutMs,
      this.#flags,
    )
    if (failure === undefined) return
    if (this.#flags.keepOffsets === true && failure.message.includes('samsa.restoring'))
      throw usageFailure(
        '--keep-offsets needs a Samsa cluster as its target.',
        'Without it, the records are renumbered.',
      )
    throw failure
  }

  /** Copies the ACLs and quotas, if the flags ask for them. */
  async applySecurity(): Promise<void> {
    const [route, flags, timeoutMs] = [this.#route, this.#flags, this.#timeoutMs]
    for (const [isWanted, noun, missing, copy] of [
      [flags.copyQuotas, 'quota', missingQuotas, copyQuotas],
      [flags.copyAcls, 'ACL', missingAcls, copyAcls],
    ] as const) {
      if (isWanted !== true) continue
      if (flags.dryRun === true) say(`Would copy ${plural((await missing(route, timeoutMs)).length, noun)}.`)
      else say(`Copied ${plural(await copy(route, timeoutMs), noun)}.`)
    }
  }

  #copyOf({ name, source, reservation }: SelectedTopic): CopiedTopic {
    return {
      name: this.#route.rename(name),
      partitions: source.replicas.length,
      replicas: source.replicas.reduce((a, b) => Math.max(a, b)),
      own: Object.fromEntries(ownConfigs(source).map(({ name: key, value }) => [key, value ?? ''])),
      inherited: inheritedBy(source),
      reservation: this.#flags.keepOffsets === true ? reservation : undefined,
    }
  }
}
