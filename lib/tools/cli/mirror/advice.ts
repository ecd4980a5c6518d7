/** Turns the remedy for a topic into advice whose commands can be run as they are printed. Performs no I/O. */
import { quoteForShell } from '../../../platform/shell.ts'
import type { Failure } from '../../common/failure.ts'
import type { Remedy, TopicFailure } from '../../mirror/topic-failure.ts'
import { renaming } from '../shared/renames.ts'
import { defaultGroup, type RouteFlags } from './flags.ts'

/** Returns the failure with the advice for its remedy. */
export function withAdvice(failure: TopicFailure, flags: RouteFlags): Failure {
  const { topic, remedy, advice } = failure
  const copy = renaming(flags.rename)(topic)
  const forward = routeWords(flags, ['from', 'to'], [topic, copy])
  const backward = routeWords(flags, ['to', 'from'], [copy, topic])
  const groups = flags.groups === undefined ? '' : ` --groups ${quoteForShell(flags.groups.join())}`
  const reset = `samsa mirror reset ${forward}${groups}`
  const copyAgain = `To copy the topic again and keep the positions of its groups, stop its clients in the target, run "${reset}", and then run the mirror.`
  const rename = 'Choose another name in the target with --rename.'
  const exclude = `To continue without this topic, add --exclude ${topic}.`
  const lines: Readonly<Record<Remedy, readonly string[]>> = {
    retry: [`When the cause is fixed, restart the mirror; topic "${topic}" continues where it stopped.`, exclude],
    reset: [copyAgain, exclude],
    'reset-or-resend': [
      'If a producer still uses the source, its records are not in the target. Move that producer, and send the records again.',
      copyAgain,
      exclude,
    ],
    'upgrade-and-reset': [
      'The records are equal, but a consumer that starts at a time may start at another record in the target.',
      'Brokers of version 0.6.0 caused this in topics with transactions, so upgrade the target first.',
      copyAgain,
      'If no consumer starts at a time, you can keep the copy.',
    ],
    'roll-back': [
      `Stop the producers in the target, and roll back with "samsa mirror run ${backward}${groups} --exit-at-end".`,
    ],
    'append-rest': [
      `To add the records that are still missing, run "samsa mirror run ${forward} --append --exit-at-end".`,
      'Groups keep their offsets in the target, so they skip nothing, but may repeat records.',
    ],
    rename: [rename, exclude],
    'rename-or-reset': [rename, `If the topic is empty there, "${reset}" removes it.`, exclude],
    'keep-offsets': ['Add --keep-offsets.'],
    renumber: [`To roll back, run "samsa mirror run ${forward}${groups} --exit-at-end".`],
    'use-original': ['There is nothing to copy back. Restart the moved consumers in the original cluster.', exclude],
    'clear-timestamps': ['To copy such records without a timestamp, add --clear-invalid-timestamps.', exclude],
    'remove-batch': [
      'The topic continues once retention or a deletion of records has removed that batch from the source.',
      'That also removes the earlier records in both clusters, so let all groups read them first.',
      exclude,
    ],
  }
  return failure.with({ advice: [advice ?? [], lines[remedy]].flat().join('\n') })
}

/** Formats a problem that does not fail the command. */
export function warningText({ message, advice = '' }: Failure): string {
  return [`samsa: warning: ${message}`, ...advice.split('\n')].join('\n  ')
}

type Side = 'from' | 'to'

/** Returns the flags that select one topic in one direction. */
function routeWords(
  flags: RouteFlags,
  [from, to]: readonly [Side, Side],
  [topic, copy]: readonly [string, string],
): string {
  const values = {
    from: flags[from],
    'from-config': flags[`${from}Config`],
    'from-profile': flags[`${from}Profile`],
    to: flags[to],
    'to-config': flags[`${to}Config`],
    'to-profile': flags[`${to}Profile`],
    bootstrap: flags.bootstrap ?? flags.bootstrapServer,
    profile: flags.profile,
    'command-config': flags.commandConfig,
    dir: flags.isDirNamed === true ? flags.dir : undefined,
    group: flags.group === defaultGroup ? undefined : flags.group,
    topics: topic,
    rename: topic === copy ? undefined : `${topic}=${copy}`,
  }
  return Object.entries(values)
    .flatMap(([flag, value]) => (value === undefined ? [] : `--${flag} ${quoteForShell(value)}`))
    .join(' ')
}
