/** `samsa topic delete` and `samsa topic empty`, which accept topic names and patterns. */
import type { Outcome } from '../../../client/admin/changes.ts'
import { deleteRecords, deleteTopics, emptyTopic, protectedTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { deletionProtectionMessage } from '../../../common/deletion-protection.ts'
import { confirm } from '../shared/confirm.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import type { RemovalFlags, TopicEmptyFlags } from './flags.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'
import { describeSpaceAfterDeletion } from '../../local-cluster/full-disks.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say } from '../shared/output.ts'
import { nodesWithFullDisk, reportFailures, withCluster } from '../shared/with-cluster.ts'
import { errorsJson } from './format.ts'
import { unfinishedRecords } from './unfinished-records.ts'
import { isHiddenTopic, schemaLossWarning, schemasTopic } from '../../../common/topic-names.ts'
import { rejectKafkaPatterns } from '../shared/kafka-tools.ts'
import type { Range } from '../../../client/consumer/ranges.ts'
import { deletedRanges, describeRange } from './deleted-ranges.ts'

const isPattern = (word: string): boolean => /[*?]/.test(word)

/** Expands names and patterns to topics, and asks for confirmation if a pattern matches any. Throws Failure. */
async function selectTopics(
  cluster: Cluster,
  words: readonly string[],
  verb: 'delete' | 'empty',
  flags: RemovalFlags,
  timeoutMs: number,
): Promise<readonly string[]> {
  if (words.includes(schemasTopic) && flags.loseSchemas !== true && flags.dryRun !== true)
    throw new Failure(exit.usage, `this would lose all schemas. ${schemaLossWarning}`, {
      advice: `Add --lose-schemas to ${verb} it anyway.`,
    })
  if (flags.kafkaNames === true) await rejectKafkaPatterns(words, cluster, timeoutMs)
  const patterns = words.filter(isPattern)
  if (patterns.length === 0) return words
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  const existing = topics.filter((topic) => !isHiddenTopic(topic)).map(({ name }) => name)
  const matched = patterns.flatMap((pattern) => {
    const matches = existing.filter((name) => regexOf(pattern).test(name))
    if (matches.length === 0 && flags.ifExists !== true)
      throw new Failure(exit.notFound, `no topic matches "${pattern}".`, {
        advice: '"*" matches any string, and "?" matches one character. "samsa topic list" shows all topics.',
      })
    return matches
  })
  if (flags.dryRun !== true && flags.yes !== true && matched.length > 0)
    await confirm(
      `${verb} ${plural(matched.length, 'topic')}: ${matched.join(', ')}`,
      `Add --yes to ${verb} them.`,
      flags,
    )
  return [...new Set([...words.filter((word) => !isPattern(word)), ...matched])].sort()
}

function regexOf(pattern: string): RegExp {
  const source = pattern
    .replaceAll(/[^\w*?-]/g, String.raw`\$&`)
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return new RegExp(`^${source}$`)
}

/** Deletes topics and their records. */
export async function topicDelete(words: readonly string[], flags: RemovalFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const names = await selectTopics(cluster, words, 'delete', flags, timeoutMs)
    const unfinished = await unfinishedRecords(cluster, names)
    const deletion = flags.dryRun === true ? lookUp(cluster, names, timeoutMs) : deleteTopics(cluster, names, timeoutMs)
    const [outcomes, full] = await Promise.all([deletion, nodesWithFullDisk(flags)])
    const code = await report(outcomes, 'deleted', flags, () => {
      const note = describeSpaceAfterDeletion(full)
      if (note !== undefined) say(note)
    })
    const verb = flags.dryRun === true ? 'would lose' : 'has lost'
    for (const { topic, group, records } of unfinished)
      if (outcomes.some(({ name, error }) => name === topic && error === undefined))
        say(`Share group "${group}" ${verb} ${plural(records, 'unfinished record')} of topic "${topic}".`)
    return code
  })
}

/** Deletes records in topics, but keeps their partitions and configs. */
export async function topicEmpty(words: readonly string[], flags: TopicEmptyFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const names = await selectTopics(cluster, words, 'empty', flags, timeoutMs)
    const lookups = await lookUp(cluster, names, timeoutMs)
    const existing = lookups.flatMap(({ name, error }) => (error === undefined ? name : []))
    const isPartial = (flags.until ?? flags.partition) !== undefined
    const ranges = isPartial ? await deletedRanges(cluster, existing, flags, timeoutMs) : undefined
    const outcomes = await Promise.all(
      lookups.map(async (outcome) => {
        if (outcome.error !== undefined || flags.dryRun === true) return outcome
        try {
          if (ranges === undefined) await emptyTopic(cluster, outcome.name, timeoutMs)
          const own = ranges?.filter(({ topic, from, to }) => topic === outcome.name && from < to) ?? []
          await Promise.all(
            own.map(({ topic, partition, to }) => deleteRecords(cluster, topic, partition, to, timeoutMs)),
          )
          return outcome
        } catch (error) {
          if (error instanceof ResponseError) return { name: outcome.name, error }
          throw error
        }
      }),
    )
    return report(outcomes, 'emptied', flags, () => undefined, ranges)
  })
}

/** Checks which topics exist and are not protected, and returns the same outcome type as a deletion. */
async function lookUp(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: number,
): Promise<readonly Outcome<null>[]> {
  if (names.length === 0) return []
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const kept = await protectedTopics(cluster, names, timeoutMs)
  return topics.map(({ name, error }) => {
    if (error !== 'NONE') return { name, error: new ResponseError(error, answeredBy) }
    if (!kept.has(name)) return { name, result: null }
    return { name, error: new ResponseError('POLICY_VIOLATION', answeredBy, deletionProtectionMessage(name)) }
  })
}

function removalFailure({ name, error }: Outcome<null>): Failure {
  if (error?.error !== 'POLICY_VIOLATION') return failureOf(error, name)
  if (error.detail !== null) return new Failure(exit.denied, error.detail, { cause: error })
  return new Failure(exit.denied, `topic "${name}" is compacted, and its records cannot be deleted.`, {
    advice: `"samsa config set topic ${name} cleanup.policy=compact,delete retention.ms=-1 retention.bytes=-1" allows it, without letting later records expire.`,
    cause: error,
  })
}

async function report(
  outcomes: readonly Outcome<null>[],
  done: 'deleted' | 'emptied',
  flags: RemovalFlags,
  printNotes: () => void,
  planned?: readonly Range[],
): Promise<number> {
  const succeeded = outcomes.filter(({ error }) => error === undefined)
  const missing = outcomes.filter(
    ({ error }) => flags.ifExists === true && error?.error === 'UNKNOWN_TOPIC_OR_PARTITION',
  )
  const ranges = planned?.filter(({ topic }) => succeeded.some(({ name }) => name === topic))
  const json = {
    [done]: succeeded.map(({ name }) => name),
    errors: errorsJson(outcomes, [...succeeded, ...missing]),
    ranges,
  }
  if (flags.dryRun === true) {
    const [verb, notChecked] =
      done === 'deleted' ? ['delete', [permission]] : ['empty', ['whether their cleanup.policy allows it', permission]]
    showPreview(
      {
        json,
        would:
          ranges?.map((range) => `delete ${describeRange(range)}`) ??
          succeeded.map(
            ({ name }) => `${verb} topic "${name}".${name === schemasTopic ? ` ${schemaLossWarning}` : ''}`,
          ),
        notChecked,
      },
      flags,
    )
  } else if (flags.json === true) printJson(json)
  else {
    if (ranges !== undefined) for (const range of ranges) print(`Deleted ${describeRange(range)}`)
    else for (const { name } of succeeded) print(`${done === 'deleted' ? 'Deleted' : 'Emptied'} topic "${name}".`)
    if (succeeded.length > 0) printNotes()
    for (const { name } of missing) print(`Topic "${name}" does not exist.`)
  }
  const failures = outcomes.filter((outcome) => !succeeded.includes(outcome) && !missing.includes(outcome))
  return reportFailures(failures.map(removalFailure), flags)
}
