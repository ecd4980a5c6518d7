/** `samsa leader elect` */
import type { LeaderElectFlags } from './flags.ts'
import { electLeaders, type ElectedPartition } from '../../../client/admin/brokers.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { partitionKey, type NamedPartition } from '../../../client/topic-partition.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, protocolError, usageFailure } from '../../common/failure.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say } from '../shared/output.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { type ExpectedElection, expectedElections } from './expected-elections.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'

/** Elects the preferred leaders. With `--unclean`, elects any live replica for partitions without a leader. */
export async function leaderElect(flags: LeaderElectFlags): Promise<void> {
  if (flags.partition !== undefined && flags.topics?.length !== 1)
    throw usageFailure('--partition needs exactly one topic.', 'Specify it with --topics.')
  return withCluster(flags, async (cluster, timeoutMs) => {
    const selected =
      flags.topics === undefined ? null : await partitionsOf(cluster, flags.topics, flags.partition, timeoutMs)
    const election = flags.unclean === true ? 'unclean' : 'preferred'
    if (flags.dryRun === true && selected === null) noteGap(await topicsGap(cluster, 'topics', timeoutMs))
    if (flags.dryRun === true) return preview(await expectedElections(cluster, election, selected, timeoutMs), flags)
    const results = await electLeaders(cluster, election, selected, timeoutMs)
    const elected = results.filter(({ error }) => error === undefined)
    const failed = results.filter(({ error }) => error !== undefined && error.error !== 'ELECTION_NOT_NEEDED')
    const leaders = await leadersOf(cluster, elected, timeoutMs)
    if (flags.json === true) {
      printJson({
        elected: elected.map((result) => ({
          topic: result.topic,
          partition: result.partition,
          leader: leaders.get(partitionKey(result)) ?? null,
        })),
        errors: errorsJson(failed),
      })
    } else if (elected.length === 0 && failed.length === 0) {
      say(flags.unclean === true ? 'Every partition has a leader.' : 'Every partition has its preferred leader.')
    } else
      for (const result of elected)
        print(
          `The leader of ${result.topic}/${result.partition} is now ${leaders.has(partitionKey(result)) ? `node ${leaders.get(partitionKey(result))}` : 'another node'}.`,
        )
    if (failed[0] !== undefined) throw electionFailure(failed[0], failed.length)
  })
}

function preview(expected: readonly ExpectedElection[], flags: LeaderElectFlags): void {
  const elected = expected.filter(({ error }) => error === undefined)
  const failed = expected.filter(({ error }) => error !== undefined)
  const json = {
    elected: elected.map(({ topic, partition, leader = null }) => ({ topic, partition, leader })),
    errors: errorsJson(failed),
  }
  const would = elected.map(({ topic, partition, before, leader }) => {
    const winner = leader === undefined ? 'one of its live replicas' : `node ${leader}`
    return `make ${winner} the leader of ${topic}/${partition}${before < 0 ? '' : ` instead of node ${before}`}.`
  })
  showPreview({ json, would, notChecked: [permission] }, flags)
  if (failed[0] !== undefined) throw electionFailure(failed[0], failed.length)
}

function errorsJson(failed: readonly ElectedPartition[]): readonly object[] {
  return failed.map(({ topic, partition, error }) => ({
    topic,
    partition,
    error: error?.error,
    message: error?.message,
  }))
}

async function partitionsOf(
  cluster: Cluster,
  names: readonly string[],
  only: readonly number[] | undefined,
  timeoutMs: number,
): Promise<readonly NamedPartition[]> {
  const topics = await existingTopics(cluster, names, timeoutMs)
  return topics.flatMap(({ name: topic, partitions }) =>
    (only ?? partitions.map(({ partition }) => partition)).map((partition) => ({ topic, partition })),
  )
}

/** Returns the current leaders. Some may be missing if the responding broker has stale metadata. */
async function leadersOf(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, number>> {
  if (partitions.length === 0) return new Map()
  const { topics } = await cluster.retry(timeoutMs, () =>
    cluster.metadata([...new Set(partitions.map(({ topic }) => topic))]),
  )
  const led = topics.flatMap(({ name: topic, partitions: all }) =>
    all.map(({ partition, leader }) => [partitionKey({ topic, partition }), leader] as const),
  )
  return new Map(led.filter(([, leader]) => leader >= 0))
}

function electionFailure({ topic, partition, error }: ElectedPartition, count: number): Failure {
  const more = count === 1 ? '' : ` (and ${plural(count - 1, 'other partition')})`
  const what = `${topic}/${partition}${more}`
  const detail = error === undefined ? undefined : protocolError(error)
  switch (error?.error) {
    case 'UNKNOWN_TOPIC_OR_PARTITION':
      return new Failure(exit.notFound, `partition ${what} does not exist.`, { detail })
    case 'PREFERRED_LEADER_NOT_AVAILABLE':
      return new Failure(exit.failed, `the preferred replica of ${what} is down, or out of sync.`, {
        detail,
        advice: `"samsa explain ${topic}/${partition}" shows why.`,
      })
    case 'ELIGIBLE_LEADERS_NOT_AVAILABLE':
      return new Failure(exit.failed, `no replica of ${what} can become leader.`, {
        detail,
        advice: `"samsa explain ${topic}/${partition}" shows which node must come back.`,
      })
    default:
      return new Failure(exit.failed, `cannot elect a leader for ${what}: ${error?.message ?? ''}`, { detail })
  }
}
