/** The settings with which an application was tested, and the observed effects of its faults. */
import { acksName, describeTopics, type TopicDurability, weakAcksWarning, weakTopicWarning } from '../durability.ts'
import type { Observation } from './observation.ts'

const reactions = {
  exited: 'exited, and was restarted',
  stopped: 'stopped sending, and was restarted',
  rerouted: 'wrote records to another topic',
  continued: 'kept running',
} as const

export interface TestedScope {
  /** The values of `acks` that the application's producers have used. */
  readonly acks: readonly string[]
  readonly topics: readonly TopicDurability[]
  /** The application's reaction to a send that failed permanently, or null if no send did. */
  readonly failedSend: keyof typeof reactions | null
  /** The crash points whose fault had no effect, and those that the user has excluded. */
  readonly ineffective: readonly string[]
  readonly skipped: readonly string[]
  /** The settings that can lose records, even if this run has lost none. */
  readonly warnings: readonly string[]
}

/** Returns the crash points at which no attempt had an effect. */
export function ineffectivePoints({ effects, points }: Observation): readonly string[] {
  const misses = effects.flatMap(({ point, effect }) => (effect === 'none' ? point : []))
  const attemptsAt = (name: string): number =>
    points.filter(({ point, isReached }) => isReached && point === name).length
  return [...new Set(misses)].filter((name) => misses.filter((point) => point === name).length >= attemptsAt(name))
}

/** `rerouted` is the number of records with output in a destination that normally has none. */
export function testedScope(seen: Observation, rerouted: number): TestedScope {
  const { topics = [], brokers = 1, skipped = [] } = seen.settings ?? {}
  const produces = seen.steps.filter(({ step }) => step === 'produce')
  const acks = [...new Set(produces.map((step) => acksName(step.acks)))]
  const [reaction = null] = seen.effects.flatMap(({ effect }) => (effect === 'none' ? [] : effect))
  const warnings = [weakAcksWarning('The application', acks), weakTopicWarning(topics, brokers)]
  return {
    acks,
    topics,
    failedSend: reaction === 'continued' && rerouted > 0 ? 'rerouted' : reaction,
    ineffective: ineffectivePoints(seen),
    skipped,
    warnings: seen.begun?.expect === 'at-most-once' ? [] : warnings.filter((warning) => warning !== undefined),
  }
}

export function scopeLines({ acks, topics, failedSend }: TestedScope): readonly string[] {
  const settings = [...acks.map((value) => `acks=${value}`), describeTopics(topics)]
  return [
    ...(failedSend === null ? [] : [`After a permanent send error, the application ${reactions[failedSend]}.`]),
    ...(topics.length === 0 ? [] : [`Tested: ${settings.join(', ')}`]),
  ]
}
