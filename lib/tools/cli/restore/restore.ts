/** `samsa restore`: creates the topics of a dump, writes its records, and commits the offsets of its groups. */
import { stat } from 'node:fs/promises'
import type { RestoreFlags } from './flags.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { BatchingProducer } from '../../../client/producer/producer.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { applyCopyPlan } from '../topic/copied-topics.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { duration, plural } from '../../../common/quantities.ts'
import { printJson, Progress, progressText, say } from '../shared/output.ts'
import { parseTopics } from '../../topics-file/parse.ts'
import { type DumpHeader, DumpReader, readHeader } from '../../dump/dump-file.ts'
import { readChunks } from '../../dump/dump-streams.ts'
import { MovedOffsets } from './group-offsets.ts'
import { loadRecordMap } from '../shared/record-map.ts'
import { RecordRestorer } from './records.ts'
import { joinedTopics, renaming, requireRenamed } from '../shared/renames.ts'
import { showPreview } from '../shared/dry-run.ts'
import { requireSeparateRegistries } from '../shared/schemas-topic.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { CarriedSchemas } from '../../common/schema-copies/carried-schemas.ts'
import { SchemaTransfer } from '../../common/schema-copies/schema-transfer.ts'
import { planCopies } from '../../topic-changes/copy-plan.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import type { Step } from '../../topic-changes/plan.ts'
import { deletionText, expiredTopics, keepingAdvice } from '../shared/expired-records.ts'
import { KafkaError } from '../../../client/errors.ts'

/** Restores a backup or a dump, and returns the exit code. */
export async function restore(source: string, flags: RestoreFlags): Promise<number | void> {
  const stats = source === '-' ? undefined : await stat(source).catch(() => undefined)
  const needsBackup =
    (flags.backup ?? flags.until ?? flags.settings ?? flags.topic ?? flags.skipGroups ?? flags.offsetGap) !== undefined
  if (stats?.isDirectory() ?? (needsBackup || source.includes('://')))
    return (await import('./from-backup.ts')).restoreFromBackup(source, flags)
  if (needsBackup)
    throw usageFailure(
      '--backup, --until, --settings, --topic, --skip-groups and --offset-gap need a backup, not a dump.',
    )
  return restoreDump(source, flags)
}

async function restoreDump(file: string, flags: RestoreFlags): Promise<number> {
  if (file === '-' && process.stdin.isTTY)
    throw usageFailure('no dump file was specified.', 'Pass a file name, or pipe a dump to standard input.')
  const change = await loadRecordMap(flags.map)
  const name = file === '-' ? 'standard input' : `"${file}"`
  const reader = new DumpReader(readChunks(file))
  const original = await readHeader(reader, name)
  requireRenamed(flags.rename, Object.keys(original.topics))
  const header = renamed(original, renaming(flags.rename))
  return withCluster(flags, async (cluster, timeoutMs) => {
    const startedAt = performance.now()
    await requireSeparateRegistries(cluster, Object.keys(header.topics), timeoutMs)
    const schemas = schemaTransfer(cluster, header, flags, timeoutMs)
    const ends = await createTopics(cluster, header, name, flags, timeoutMs)
    if (typeof ends === 'number') return ends
    const offsets = new MovedOffsets(header.groups, ends)
    let failure: Error | undefined
    const tally = { records: 0, bytes: 0 }
    const progress = new Progress()
    const producer = new BatchingProducer(cluster, {
      onOutcome: (outcome) => {
        const { error, records, bytes } = outcome
        failure ??= error
        if (error !== undefined) return
        offsets.written(outcome)
        tally.records += records
        tally.bytes += bytes
        progress.show(() => progressText(tally, performance.now() - startedAt))
      },
    })
    const records = new RecordRestorer(reader, header.dump.format, producer, {
      schemas,
      change: schemas?.before(change) ?? change,
      rename: renaming(flags.rename),
      copied: (partition, run) => offsets.copied(partition, run),
    })
    try {
      await records.copy(name, () => failure !== undefined)
    } finally {
      await producer.flush()
      progress.clear()
    }
    if (failure !== undefined) throw failureOf(failure)
    const failed = await offsets.commit(cluster, timeoutMs)
    const groups = Object.keys(header.groups).length - failed.size
    const counts = { topics: Object.keys(header.topics).length, records: tally.records, groups }
    if (flags.json === true) printJson(counts)
    else
      say(
        `Restored ${plural(counts.topics, 'topic')}, ${plural(counts.records, 'record')} and ${plural(groups, 'group')} in ${duration(performance.now() - startedAt)}.`,
      )
    await warnAboutExpiry(cluster, Object.keys(header.topics), timeoutMs)
    const failures = Array.from(failed, ([group, error]) => {
      const { message } = failureOf(error)
      return failureOf(error).with({ message: `the offsets of group "${group}" were not restored: ${message}` })
    })
    return reportFailures(failures, flags)
  })
}

/** A dump keeps the timestamps of its records, so they may have expired since. */
async function warnAboutExpiry(cluster: Cluster, topics: readonly string[], timeoutMs: number): Promise<void> {
  try {
    const expired = await expiredTopics(cluster, { topics }, timeoutMs)
    if (expired.length > 0) say(`samsa: warning: ${deletionText(expired)}. ${keepingAdvice(expired)}`)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    say(`samsa: warning: could not check whether records have expired: ${error.message}`)
  }
}

/** Returns undefined if the dump restores its whole registry, with the original ids. */
function schemaTransfer(
  target: Cluster,
  header: DumpHeader,
  flags: RestoreFlags,
  timeoutMs: number,
): SchemaTransfer | undefined {
  if (schemasTopic in header.topics) return undefined
  const warn = (text: string): void => say(`samsa: warning: ${text}`)
  if (flags.copySchemas === true && header.schemas === undefined) warn('the dump has no schemas to copy.')
  const schemas = new CarriedSchemas(header.schemas ?? [])
  return new SchemaTransfer({
    source: () => Promise.resolve(schemas),
    rename: renaming(flags.rename),
    mode: flags.copySchemas === true ? 'copy' : 'compare',
    advice: 'Restore the topic again with --copy-schemas.',
    target,
    warn,
    timeoutMs,
  })
}

/** Applies `--rename` to the header. Topics with the same new name are merged, and their group offsets are dropped. */
function renamed(header: DumpHeader, rename: (topic: string) => string): DumpHeader {
  const topics = new Map(Object.entries(header.topics).map(([name, topic]) => [rename(name), topic]))
  const joined = new Map(joinedTopics(Object.keys(header.topics), rename))
  for (const [name, olds] of joined) {
    const all = olds.flatMap((old) => header.topics[old] ?? [])
    topics.set(name, { ...all[0], partitions: Math.max(...all.map(({ partitions }) => partitions)) })
    say(`${olds.join(' and ')} are merged into ${name}; their group offsets are not restored.`)
  }
  const groups = Object.entries(header.groups).map(([group, offsets]) => {
    const moved = offsets.map((offset) => ({ ...offset, topic: rename(offset.topic) }))
    return [group, moved.filter(({ topic }) => !joined.has(topic))] as const
  })
  const inherited = Object.fromEntries(
    Object.entries(header.inherited ?? {}).map(([name, configs]) => [rename(name), configs]),
  )
  return { ...header, inherited, topics: Object.fromEntries(topics), groups: Object.fromEntries(groups) }
}

/**
 * Creates the topics, and returns the end offset of each partition. Returns an exit code after a dry run or a failure.
 */
async function createTopics(
  cluster: Cluster,
  { topics, inherited, groups }: DumpHeader,
  file: string,
  flags: RestoreFlags,
  timeoutMs: number,
): Promise<ReadonlyMap<string, number> | number> {
  const parsed = parseTopics(JSON.stringify({ topics }))
  const [mistake] = parsed.mistakes
  if (mistake !== undefined) throw usageFailure(`${file}: ${mistake.text}`)
  const declared = parsed.topics.map(({ name, partitions = 1, replicas = 1, configs }) => ({
    name,
    partitions,
    replicas,
    own: configs,
    inherited: inherited?.[name] ?? {},
  }))
  if (flags.append !== true) await requireEmpty(cluster, declared, timeoutMs)
  const existing = await readTopicStates(cluster, Object.keys(topics), timeoutMs)
  const configs = Object.fromEntries(flags.config ?? [])
  const plan = await planCopies(declared, { cluster, existing, configs, where: file, timeoutMs })
  // New topics that only get the settings of the dump and the flags need no explanation.
  const isExpected = (step: Step): boolean =>
    step.kind === 'create' &&
    step.replicas === topics[step.topic]?.replicas &&
    Object.keys(step.configs).every((name) => name in configs || inherited?.[step.topic]?.[name] === undefined)
  const steps = flags.dryRun !== true && plan.steps.every(isExpected) ? [] : plan.steps
  const failures = await applyCopyPlan(cluster, { ...plan, steps }, timeoutMs, flags)
  if (failures.length > 0) return reportFailures(failures, flags)
  if (flags.dryRun === true) {
    const would = [
      ...declared.map((topic) => `restore topic "${topic.name}".`),
      ...Object.keys(groups).map((group) => `set the offsets of group "${group}".`),
    ]
    const json = { topics: declared.length, groups: Object.keys(groups).length }
    showPreview({ json, would, notChecked: ['the records', 'whether you have permission to write them'] }, flags)
    return exit.ok
  }
  const bounds = await boundsOf(cluster, declared, timeoutMs)
  if (Object.keys(groups).length > 0 && bounds.some(({ from, to }) => from < to))
    say('samsa: warning: the restored groups will continue after the records that the topics already have.')
  return new Map(bounds.map((bound) => [partitionKey(bound), bound.to]))
}

interface SizedTopic {
  readonly name: string
  readonly partitions: number | undefined
}

function boundsOf(cluster: Cluster, topics: readonly SizedTopic[], timeoutMs: number) {
  const partitions = topics.flatMap(({ name: topic, partitions: size = 0 }) =>
    Array.from({ length: size }, (_, partition) => ({ topic, partition })),
  )
  return cluster.retryTopic(timeoutMs, () => wholeRanges(cluster, partitions, timeoutMs, 'readUncommitted'))
}

async function requireEmpty(cluster: Cluster, topics: readonly SizedTopic[], timeoutMs: number): Promise<void> {
  const { topics: infos } = await cluster.retry(timeoutMs, () => cluster.metadata(topics.map(({ name }) => name)))
  const existing = infos
    .filter(({ error }) => error === 'NONE')
    .map(({ name, partitions }) => ({ name, partitions: partitions.length }))
  const full = (await boundsOf(cluster, existing, timeoutMs)).find(({ from, to }) => from !== to)
  if (full === undefined) return
  throw new Failure(exit.conflict, `topic "${full.topic}" already has records.`, {
    advice: 'Delete it, choose another name with --rename, or add the records with --append.',
  })
}
