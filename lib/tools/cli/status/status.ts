/** `samsa status`: the state of a local cluster, or of the cluster at a bootstrap address. */
import type { StatusFlags } from './flags.ts'
import { formatAddress } from '../../../common/address.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { quarantineWarnings } from '../../../common/quarantine-text.ts'
import { requireState, webUiUrl } from '../../local-cluster/cluster-state.ts'
import { exit } from '../../common/failure.ts'
import { type ClusterView, type NodeView, viewCluster } from './cluster-view.ts'
import type { DurabilityLevel } from '../../local-cluster/durability.ts'
import { hasDiskFullFault } from '../../local-cluster/full-disks.ts'
import { describeLackingTopic } from '../../local-cluster/internal-topics.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { fittingTable, print, printJson, styled, terminalWidth } from '../shared/output.ts'
import { renewalDays } from '../../local-cluster/security-files.ts'
import type { PartitionSummary } from '../shared/partition-summary.ts'
import { remoteStatus } from './remote-status.ts'
import { storeNotes } from './store-notes.ts'
import { withCheckedTarget } from '../target/checks.ts'
import { resolveTarget } from '../target/resolve.ts'
import { outdatedWarnings } from '../../local-cluster/builds.ts'
import { problemLines, stateCell, warningLines, outageLines } from '../shared/health-text.ts'
import { exitCodeOfWarnings } from './shared-view.ts'
import { isSlowness, type Problem } from '../../../common/health/problem.ts'
import { describeFullDisks } from '../../../common/health/node-conditions.ts'
import { advertisedAddresses } from '../../local-cluster/node-config.ts'
import { requireAdminAccess } from '../../local-cluster/rejected-admin.ts'
import { visible } from '../../common/visible-text.ts'
import { scrubNotes } from './scrub-notes.ts'

/** Shows every node. The exit code is 3 if a node or the quorum is down, and 1 if a node is slow or impaired. */
export async function status(given: StatusFlags): Promise<number> {
  // For backward compatibility, a local cluster takes precedence over SAMSA_BOOTSTRAP in this command.
  const flags = { ...given, prefersLocal: true }
  const { source } = await resolveTarget(flags)
  // This command never falls back to the default address.
  if (source === 'default') await requireState(flags.dir)
  return withCheckedTarget(flags, 'reads', source === 'local' ? localStatus : remoteStatus)
}

async function localStatus(flags: StatusFlags): Promise<number> {
  const state = await requireState(flags.dir)
  const view = await viewCluster(state, flags.timeout * 1000)
  if (view.quorum === null && view.nodes.some(({ pid }) => pid !== null)) await requireAdminAccess(state, 1000)
  const advertised = advertisedAddresses(state)
  if (flags.json === true) printJson({ ...view, advertised })
  else show(view, advertised?.bootstrap, flags)
  if (view.quorum === null || view.nodes.some((node) => node.state !== 'running')) return exit.unreachable
  const isImpaired = view.health.nodes.some(({ state }) => state === 'impaired')
  return isImpaired || view.findings.some(isSlowness) ? exit.failed : exitCodeOfWarnings(view.warnings, flags)
}

function show(view: ClusterView, container: string | undefined, { wide }: StatusFlags): void {
  const { dir, nodes, partitions, durability } = view
  print(`Cluster ${view.clusterId} in ${dir}`)
  print(`Bootstrap: ${view.bootstrap}`)
  if (container !== undefined) print(`Container: ${container}`)
  const page = webUiUrl(nodes.filter(({ state }) => state === 'running'))
  if (page !== undefined) print(`Web UI: ${page}`)
  print(quorumLine(view))
  if (partitions !== null) {
    const counts = [plural(partitions.topics, 'topic'), plural(partitions.partitions, 'partition')]
    print(
      `Data${view.health.isCurrent ? '' : ' (last known state)'}: ${[...counts, ...problemsOf(partitions)].join(', ')}`,
    )
  }
  for (const line of outageLines(view.health)) print(line)
  if (durability !== null) print(`Durability: ${durabilityLine(durability)}`)
  if (view.kafkaTiming) print('Timing: failed nodes are detected as late as in Kafka (--kafka-timing)')
  for (const warning of outdatedWarnings(view.outdatedNodes, dir)) print(styled(warning, 'yellow'))
  for (const warning of warningsOf(view)) print(warning)
  for (const line of warningLines(view.health, dirFlag(dir))) print(line)
  print('')
  const hasRacks = nodes.some(({ rack }) => rack !== null)
  print(
    fittingTable(
      spareColumns,
      [...columns, ...(hasRacks ? ['RACK'] : [])],
      nodes.map((node) => [...row(node, view), ...(hasRacks ? [visible(node.rack ?? '-')] : [])]),
      wide === true ? Infinity : terminalWidth(),
    ),
  )
  const lines = problemLines(nodeProblems(view), dirFlag(dir))
  if (lines.length > 0) print(`\n${lines.join('\n')}`)
}

/** Returns the problems that have no other place in the layout. Local nodes share a disk, so it is reported once. */
function nodeProblems(view: ClusterView): readonly Problem[] {
  const full = fullDisks(view)
  const down = view.health.nodes.filter(({ state }) => state === 'dead').map(({ id }) => id)
  return view.health.problems.flatMap((problem) => {
    const [id] = problem.nodes
    if (id === undefined) return problem.kind === 'unobserved' ? problem : []
    if (problem.kind !== 'diskFull' || !full.includes(id)) return problem
    return id === full[0] ? { ...problem, message: describeFullDisks(full, down) ?? '' } : []
  })
}

function warningsOf({ dir, nodes, lackingTopics, ignoringAcls, quarantine, stores }: ClusterView): readonly string[] {
  const days = Math.min(...nodes.map(({ certificateDays }) => certificateDays ?? Infinity))
  const expiry = days < 0 ? 'have expired, so running nodes look unresponsive' : `expire in ${days} days`
  const renewal = `Certificates ${expiry}. Run "samsa cert renew${dirFlag(dir)}".`
  const ignored = `ACLs have no effect on ${nodeNames(ignoringAcls)}: set authorizer.class.name, and restart.`
  return [
    ...(lackingTopics ?? []).map((topic) => styled(describeLackingTopic(topic, dir), 'yellow')),
    ...(days < renewalDays ? [styled(renewal, 'yellow')] : []),
    ...(ignoringAcls.length > 0 ? [styled(ignored, 'red')] : []),
    ...scrubNotes(stores),
    ...[...quarantineWarnings(quarantine), ...storeNotes(stores, dirFlag(dir))].map((line) => styled(line, 'yellow')),
  ]
}

function problemsOf({ underReplicated, underMinIsr, offline }: PartitionSummary): readonly string[] {
  return [
    ...(underReplicated > 0 ? [styled(`${underReplicated} under-replicated`, 'yellow')] : []),
    ...(underMinIsr > 0 ? [styled(`${underMinIsr} under min.insync.replicas`, 'red')] : []),
    ...(offline > 0 ? [styled(`${offline} without a leader`, 'red')] : []),
  ]
}

/** Describes the broker defaults for acks=all. Topics can override min.insync.replicas and flush.messages. */
function durabilityLine({ level, minInsyncReplicas }: DurabilityLevel): string {
  const where = level === 'flushed' ? 'on the disks' : 'in the page cache'
  return `acks=all: ${where} of all in-sync replicas, at least ${minInsyncReplicas}`
}

function fullDisks({ nodes }: ClusterView): readonly number[] {
  return nodes.filter(({ diskFull, faults }) => diskFull === true && !hasDiskFullFault(faults)).map(({ id }) => id)
}

function quorumLine(view: ClusterView): string {
  const { quorum, nodes } = view
  if (quorum !== null)
    return `Quorum: leader node ${quorum.leaderId}, epoch ${quorum.leaderEpoch}, ${plural(quorum.voters.length, 'voter')} (${quorum.voters.join(', ')})`
  const unresponsive = nodes.filter((node) => node.state === 'unresponsive').map(({ id }) => id)
  const down = nodes.filter((node) => node.state !== 'running' && node.state !== 'unresponsive').map(({ id }) => id)
  const nodesText = `${down.length === 0 ? '' : `; not running: ${down.join(', ')}`}${unresponsive.length === 0 ? '' : `; not responding: ${unresponsive.join(', ')}`}`
  const why =
    nodesText === '' && fullDisks(view).length > 0
      ? 'no leader, because the disks of voters are full'
      : 'a majority of the voters is not responding'
  return `Quorum: ${styled(why, 'red')}${nodesText}. Metadata cannot change.`
}

const columns = [
  ...['NODE', 'STATE', 'ADDRESS', 'ROLES', 'QUORUM', 'METADATA', 'LAG'],
  ...['LEADERS', 'REPLICAS', 'PID', 'UPTIME', 'MEMORY'],
]
/** The columns to drop on a narrow terminal, in this order. */
const spareColumns = ['METADATA', 'ROLES', 'MEMORY', 'UPTIME', 'PID']

function row(node: NodeView, { health }: ClusterView): readonly (string | number)[] {
  return [
    node.id,
    node.state === 'paused' || node.state === 'stopped' ? styled(node.state, 'yellow') : stateCell(health, node.id),
    formatAddress({ host: node.host, port: node.port ?? node.peerPort }),
    node.roles.join(','),
    node.quorumRole ?? '-',
    node.metadataOffset ?? '-',
    node.metadataLag ?? '-',
    node.partitionsLed ?? '-',
    node.replicas ?? '-',
    node.pid ?? '-',
    node.uptimeMs === null ? '-' : duration(node.uptimeMs),
    node.residentBytes === null ? '-' : bytes(node.residentBytes),
  ]
}
