/** `samsa cluster safe-to-stop` */
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { type StopVerdict, stopVerdict } from '../../../common/stop-safety.ts'
import { exit, Failure } from '../../common/failure.ts'
import { noControllerText } from '../../../common/health/problems.ts'
import { quorumHealth } from '../shared/cluster-health.ts'
import { print, printJson, say, styled } from '../shared/output.ts'
import { replicatedPartitions } from '../shared/partition-summary.ts'
import { waitLimitMs } from '../shared/parsers.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { SafeToStopFlags } from './flags.ts'
import { describeSlowness } from '../../../client/admin/health.ts'
import { viewTopics, gapInCounts } from '../../../client/admin/views.ts'

const pollMs = 500

/** Reports whether a node can be stopped. The exit code is 1 if it cannot. */
export async function clusterSafeToStop(id: number, flags: SafeToStopFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const deadline = performance.now() + waitLimitMs(flags.wait)
    // A controller that is not a voter is listed only while it responds, so an unknown node may just be paused.
    const nextVerdict = (): Promise<StopVerdict> =>
      cluster.retry(
        Math.min(timeoutMs, deadline - performance.now()),
        () => currentVerdict(cluster, id, timeoutMs),
        (error) => error instanceof Failure && error.exitCode === exit.notFound,
      )
    let verdict = await nextVerdict()
    let shown: string | undefined
    while (verdict.reasons.length > 0 && performance.now() < deadline) {
      const text = verdict.reasons.join(' ')
      if (text !== shown) say(`Waiting. ${text}`)
      shown = text
      await cluster.delay(pollMs)
      verdict = await nextVerdict()
    }
    const safe = verdict.reasons.length === 0
    if (flags.json === true) printJson({ node: id, safe, ...verdict })
    else {
      print(safe ? `It is safe to stop node ${id}.` : styled(`It is not safe to stop node ${id}.`, 'red'))
      for (const reason of verdict.reasons) print(`  ${reason}`)
      for (const warning of verdict.warnings) print(styled(`  Warning: ${warning}`, 'yellow'))
    }
    return safe ? exit.ok : exit.failed
  })
}

/** Returns the consequences of stopping a node now. Throws Failure if the node does not exist. */
export async function currentVerdict(cluster: Cluster, id: number, timeoutMs: number): Promise<StopVerdict> {
  const health = await quorumHealth(cluster, 'new', timeoutMs)
  if (health.kind === 'unknown') throw health.error
  if (health.kind === 'noLeader') return { reasons: [noControllerText(health.reason)], warnings: [] }
  const { quorum, liveNodes } = health
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const known = new Set([...brokers, ...quorum.voters, ...quorum.observers].map((node) => node.id))
  if (!known.has(id))
    throw new Failure(
      exit.notFound,
      `node ${id} does not exist. Nodes: ${[...known].sort((a, b) => a - b).join(', ')}.\n  A controller that is not a voter is listed only while it responds.`,
    )
  const topics = await viewTopics(cluster, 'topics', timeoutMs)
  const { reasons, warnings } = stopVerdict(id, {
    voters: quorum.voters.map((voter) => voter.id),
    unfencedBrokers: brokers.flatMap((broker) => (broker.fenced ? [] : broker.id)),
    liveNodes,
    faults: await describeSlowness(
      cluster,
      brokers.filter((broker) => !broker.fenced),
    ),
    partitions: await replicatedPartitions(cluster, topics, timeoutMs),
  })
  return { reasons, warnings: [...warnings, gapInCounts(topics.hidden)?.message ?? []].flat() }
}
