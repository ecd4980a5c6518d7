/** Keeps the topics of the target ready for a mirror, and copies ACLs and quotas. All functions throw Failure. */
import { plural } from '../../../common/quantities.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import type { Route } from '../../mirror/route.ts'
import { copyAcls, copyQuotas, missingAcls, missingQuotas } from '../../mirror/security.ts'
import { type CopiedTopic, type CopyPlan, planCopies } from '../../topics-file/copy-plan.ts'
import { inheritedBy } from '../../topics-file/copy-rules.ts'
import { ownConfigs } from '../../topics-file/plan.ts'
import { say, sayFailure } from '../shared/output.ts'
import { applyCopyPlan } from '../topic/copied-topics.ts'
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
  async applyTopics(topics: readonly SelectedTopic[]): Promise<CopyPlan> {
    const [cluster, flags, timeoutMs] = [this.#route.target, this.#flags, this.#timeoutMs]
    for (const topic of topics) this.#requireUsable(topic)
    const existing = new Map(topics.flatMap(({ target }) => (target === undefined ? [] : [[target.name, target]])))
    const choices = { configs: Object.fromEntries(flags.config ?? []), replicas: flags.replicas }
    const copies = topics.map((topic) => this.#copyOf(topic))
    const plan = await planCopies(copies, { cluster, existing, ...choices, where: 'target', timeoutMs })
    const notes = plan.notes.filter((note) => !this.#notes.has(note))
    this.#notes = new Set(plan.notes)
    const [failure, ...others] = await applyCopyPlan(cluster, { ...plan, notes }, timeoutMs, flags)
    if (failure === undefined) return plan
    if (flags.keepOffsets === true && failure.message.includes('samsa.restoring'))
      throw usageFailure(
        '--keep-offsets needs a Samsa cluster as its target.',
        'Without it, the records are renumbered.',
      )
    for (const other of others) sayFailure(other, flags)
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

  #requireUsable({ name, state }: SelectedTopic): void {
    const conflict = (
      problem: string,
      advice = 'Delete it there, choose another name with --rename, or select other topics with --topics.',
    ): Failure => new Failure(exit.conflict, `topic "${this.#route.rename(name)}" ${problem}.`, { advice })
    if (state === 'foreign')
      throw conflict('is reserved in the target for a restore or another source, or was recreated in the source')
    if (state === 'open' && this.#flags.keepOffsets === true)
      throw conflict('already exists in the target, but offsets can only be kept in a topic that the mirror creates')
    if (state === 'reserved' && this.#flags.keepOffsets !== true)
      throw conflict('is being copied with its offsets', 'Add --keep-offsets.')
  }
}
