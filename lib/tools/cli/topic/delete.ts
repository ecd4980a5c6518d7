/** `samsa topic delete` and `samsa topic empty`, which accept topic names and patterns. */
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { confirm } from '../shared/confirm.ts'
import { permission, showPreview, modeOf } from '../shared/dry-run.ts'
import type { RemovalFlags, TopicEmptyFlags } from './flags.ts'
import { exit, Failure, kafkaErrorOf } from '../../common/failure.ts'
import { describeSpaceAfterDeletion } from '../../local-cluster/full-disks.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say } from '../shared/output.ts'
import { nodesWithFullDisk, reportFailures, withCluster } from '../shared/with-cluster.ts'
import { errorsJson } from './format.ts'
import { unfinishedRecords } from './unfinished-records.ts'
import { schemaLossWarning, schemasTopic } from '../../../common/topic-names.ts'
import type { Range } from '../../../client/consumer/ranges.ts'
import { describeRange, emptyingStage } from './deleted-ranges.ts'
import { runChange } from '../../common/change.ts'
import { deletionStage } from '../../topic-changes/stages.ts'
import type { TopicUsers } from '../../../client/admin/clients.ts'
import { usersIfKnown, usersText } from './users.ts'
import { selectTopics, type Selection } from './selection.ts'

/** Expands names and patterns to topics, and asks for confirmation if a pattern matches any. Throws Failure. */
async function confirmedTopics(
  cluster: Cluster,
  words: readonly string[],
  verb: 'delete' | 'empty',
  flags: RemovalFlags,
  timeoutMs: number,
): Promise<Selection> {
  if (words.includes(schemasTopic) && flags.loseSchemas !== true && flags.dryRun !== true)
    throw new Failure(exit.usage, `this would lose all schemas. ${schemaLossWarning}`, {
      advice: `Add --lose-schemas to ${verb} it anyway.`,
    })
  const selection = await selectTopics(cluster, words, flags, timeoutMs)
  const { matched } = selection
  if (flags.dryRun !== true && flags.yes !== true && matched.length > 0)
    await confirm(
      `${verb} ${plural(matched.length, 'topic')}: ${matched.join(', ')}`,
      `Add --yes to ${verb} them.`,
      flags,
    )
  return selection
}

/** Deletes topics and their records. */
export async function topicDelete(words: readonly string[], flags: RemovalFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const selection = await confirmedTopics(cluster, words, 'delete', flags, timeoutMs)
    const { names } = selection
    const unfinished = await unfinishedRecords(cluster, names)
    const deletion = runChange([deletionStage(cluster, names, timeoutMs)], modeOf(flags))
    const [failures, full] = await Promise.all([deletion, nodesWithFullDisk(flags)])
    const users =
      flags.dryRun === true
        ? await usersIfKnown(
            cluster,
            names.filter((name) => !failures.has(name)),
          )
        : undefined
    const code = await report({ ...selection, users }, failures, 'deleted', flags, () => {
      const note = describeSpaceAfterDeletion(full)
      if (note !== undefined) say(note)
    })
    const verb = flags.dryRun === true ? 'would lose' : 'has lost'
    for (const { topic, group, records } of unfinished)
      if (!failures.has(topic))
        say(`Share group "${group}" ${verb} ${plural(records, 'unfinished record')} of topic "${topic}".`)
    return code
  })
}

/** Deletes records in topics, but keeps their partitions and configs. */
export async function topicEmpty(words: readonly string[], flags: TopicEmptyFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const selection = await confirmedTopics(cluster, words, 'empty', flags, timeoutMs)
    const { stage, ranges } = emptyingStage(cluster, selection.names, flags, timeoutMs)
    const failures = await runChange([stage], modeOf(flags))
    const usage = [...failures.values()].find(({ exitCode }) => exitCode === exit.usage)
    if (usage !== undefined) throw usage
    const isPartial = (flags.until ?? flags.partition) !== undefined
    return report(selection, failures, 'emptied', flags, () => undefined, isPartial ? ranges : undefined)
  })
}

function removalFailure([name, failure]: readonly [string, Failure]): Failure {
  const { cause: error } = failure
  if (!(error instanceof ResponseError) || error.error !== 'POLICY_VIOLATION') return failure
  if (error.detail !== null) return new Failure(exit.denied, error.detail, { cause: error, resource: name })
  return new Failure(exit.denied, `topic "${name}" is compacted, and its records cannot be deleted.`, {
    advice: `"samsa config set topic ${name} cleanup.policy=compact,delete retention.ms=-1 retention.bytes=-1" allows it, without letting later records expire.`,
    cause: error,
    resource: name,
  })
}

async function report(
  { names, matched, incomplete, users }: Selection & { readonly users?: ReadonlyMap<string, TopicUsers> | undefined },
  failures: ReadonlyMap<string, Failure>,
  done: 'deleted' | 'emptied',
  flags: RemovalFlags,
  printNotes: () => void,
  planned?: readonly Range[],
): Promise<number> {
  const succeeded = names.filter((name) => !failures.has(name))
  // A topic that a pattern has selected is missing only if another process has just deleted it.
  const missing = [...failures].flatMap(([name, failure]) =>
    (flags.ifExists === true || matched.includes(name)) && kafkaErrorOf(failure) === 'UNKNOWN_TOPIC_OR_PARTITION'
      ? name
      : [],
  )
  const unexpected = [...failures].filter(([name]) => !missing.includes(name))
  const ranges = planned?.filter(({ topic }) => !failures.has(topic))
  const json = {
    [done]: succeeded,
    errors: errorsJson(unexpected),
    ranges,
    users: users && Object.fromEntries(users),
    incomplete,
  }
  if (flags.dryRun === true) {
    const [verb, notChecked] =
      done === 'deleted' ? ['delete', [permission]] : ['empty', ['whether their cleanup.policy allows it', permission]]
    showPreview(
      {
        json,
        would:
          ranges?.map((range) => `delete ${describeRange(range)}`) ??
          succeeded.map((name) => `${verb} topic "${name}".${name === schemasTopic ? ` ${schemaLossWarning}` : ''}`),
        notChecked,
      },
      flags,
    )
    for (const [name, known] of flags.json === true ? [] : (users ?? []))
      say(`Topic "${name}": ${usersText(known).join('; ')}.`)
  } else if (flags.json === true) printJson(json)
  else {
    if (ranges !== undefined) for (const range of ranges) print(`Deleted ${describeRange(range)}`)
    else for (const name of succeeded) print(`${done === 'deleted' ? 'Deleted' : 'Emptied'} topic "${name}".`)
    if (succeeded.length > 0) printNotes()
    for (const name of missing) print(`Topic "${name}" does not exist.`)
  }
  return reportFailures(unexpected.map(removalFailure), flags)
}
