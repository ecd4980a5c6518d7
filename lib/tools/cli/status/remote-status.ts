/** `samsa status --bootstrap`: the health of any cluster, as far as the Kafka protocol shows it. */
import type { Cluster } from '../../../client/cluster.ts'
import { formatAddress } from '../../../common/address.ts'
import { plural } from '../../../common/quantities.ts'
import { quarantineWarnings } from '../../../common/quarantine-text.ts'
import { exit } from '../../common/failure.ts'
import { print, printJson, styled, table } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import type { StatusFlags } from './flags.ts'
import { storeNotes } from './store-notes.ts'
import { type LocalProcess, withHealth } from '../../../client/health/collector.ts'
import type { NodeFacts } from '../../../common/health/facts.ts'
import { clusterFlagsOf, problemLines, stateCell, warningLines, outageLines } from '../shared/health-text.ts'
import { resolveTarget } from '../target/resolve.ts'
import { dutiesOf, exitCodeOfWarnings, type NodeDuties, sharedView, type SharedView } from './shared-view.ts'
import { scrubNotes } from './scrub-notes.ts'
import { findMixedBootstrap, withMixedBootstrap } from './mixed-bootstrap.ts'

/** A node. null means unknown or not applicable. */
interface RemoteNode extends NodeDuties {
  readonly id: number
  /** The view of the active controller, which is `unknown` without one. `health` has the full state. */
  readonly state: 'running' | 'fenced' | 'unresponsive' | 'unknown'
  readonly address: string | null
  readonly rack: string | null
}

/** A cluster, as `samsa status --bootstrap … --json` prints it. Its counts are null without an active controller. */
interface RemoteView extends SharedView {
  readonly bootstrap: string
  readonly clusterId: string | null
  readonly nodes: readonly RemoteNode[]
  /**
   * The running brokers that do not respond at their advertised addresses. They are not warnings, which affect the exit
   * code, because a health check inside a container often cannot reach the address that clients use.
   */
  readonly unreachableAddresses: readonly { readonly id: number; readonly address: string }[]
}

/** Shows the nodes and problems. The exit code is 3 if the quorum or a node is down, and 1 for any other problem. */
export async function remoteStatus(flags: StatusFlags): Promise<number> {
  return withDiagnosedCluster(flags, async (cluster, timeoutMs) => {
    const view = await viewRemoteCluster(cluster, timeoutMs)
    if (flags.json === true) printJson(view)
    else show(view, clusterFlagsOf(await resolveTarget(flags)))
    if (view.partitions === null || view.nodes.some(({ state }) => state !== 'running')) return exit.unreachable
    return view.healthy ? exitCodeOfWarnings(view.warnings, flags) : exit.failed
  })
}

/** Queries the nodes, the quorum and the partitions of a cluster. */
export function viewRemoteCluster(
  cluster: Cluster,
  timeoutMs: number,
  local: readonly LocalProcess[] = [],
): Promise<RemoteView> {
  const mixed = findMixedBootstrap(cluster)
  return withHealth(cluster, { timeoutMs, requiredFetch: 'new', local }, async (collected) => {
    const observation = { ...collected, health: withMixedBootstrap(collected.health, await mixed) }
    const { denial, health, clusterId, quorum } = observation
    // Without the quorum, there is no way to tell whether the metadata is current.
    if (denial !== null) throw denial
    const current = health.isCurrent ? observation : { ...observation, topics: null, partitions: null }
    // A forked node may be neither a registered broker nor a voter.
    const members = observation.nodes.filter(
      ({ id, address }) => address !== null || quorum?.voters.some((voter) => voter.id === id),
    )
    const nodes = members.map((node): RemoteNode => ({
      id: node.id,
      state: health.isCurrent ? stateOf(node) : 'unknown',
      address:
        node.address === null
          ? (quorum?.voters.find(({ id }) => id === node.id)?.address ?? null)
          : formatAddress(node.address),
      rack: node.rack,
      ...dutiesOf(node, current),
    }))
    return {
      bootstrap: cluster.options.bootstrap.map(formatAddress).join(','),
      clusterId,
      ...sharedView(current),
      nodes,
      unreachableAddresses: members.flatMap(({ id, address, contact, isFollowing, isOnlyAtBootstrap }) =>
        address !== null && (isOnlyAtBootstrap === true || (isFollowing === true && contact !== 'responds'))
          ? { id, address: formatAddress(address) }
          : [],
      ),
    }
  })
}

function stateOf({ fenced, isFollowing }: NodeFacts): RemoteNode['state'] {
  if (fenced === true) return 'fenced'
  return isFollowing === false ? 'unresponsive' : 'running'
}

function show(view: RemoteView, clusterFlag: string): void {
  const { clusterId, bootstrap, healthy, health, quorum, partitions, quarantine, stores, nodes } = view
  const trouble = health.rating === 'unknown' ? styled('in an unknown state', 'yellow') : styled('not healthy', 'red')
  print(`Cluster ${clusterId ?? '(no id)'} is ${healthy ? styled('healthy', 'green') : trouble}.`)
  if (health.incomplete !== undefined) print(`  ${styled(health.incomplete, 'yellow')}`)
  for (const line of problemLines(health.problems, clusterFlag)) print(`  ${line}`)
  for (const line of outageLines(health)) print(`  ${line}`)
  for (const line of scrubNotes(stores)) print(line)
  const unreachable = view.unreachableAddresses.map(
    ({ id, address }) =>
      `Node ${id} cannot be reached from here at its advertised address ${address}, so clients on this machine cannot use it. Check advertised.listeners.`,
  )
  for (const line of [...unreachable, ...quarantineWarnings(quarantine), ...storeNotes(stores, clusterFlag)])
    print(`  ${styled(line, 'yellow')}`)
  for (const line of warningLines(health, clusterFlag)) print(`  ${line}`)
  print(`Bootstrap: ${bootstrap}`)
  if (quorum !== null)
    print(
      `Quorum: leader node ${quorum.leaderId}, epoch ${quorum.leaderEpoch}, ${plural(quorum.voters.length, 'voter')} (${quorum.voters.join(', ')})`,
    )
  if (partitions !== null)
    print(`Data: ${plural(partitions.topics, 'topic')}, ${plural(partitions.partitions, 'partition')}`)
  print('')
  print(
    table(
      ['NODE', 'STATE', 'ADDRESS', 'RACK', 'QUORUM', 'LAG', 'LEADERS', 'REPLICAS'],
      nodes.map((node) => [
        node.id,
        stateCell(health, node.id),
        ...[node.address, node.rack, node.quorumRole, node.metadataLag, node.partitionsLed, node.replicas].map(
          (value) => value ?? '-',
        ),
      ]),
    ),
  )
}
