/** Applies the flags of `samsa up` to an existing cluster: additional nodes, new client ports, or new settings. */
import type { UpFlags } from './flags.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { movePort } from '../../local-cluster/client-port.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { planAdditions } from '../../local-cluster/cluster-layout.ts'
import { bootstrapText, type ClusterState, type NodeState } from '../../local-cluster/cluster-state.ts'
import { isLoopback } from '../../local-cluster/host-listeners.ts'
import { hasKafkaTiming, withoutKafkaTiming } from '../../local-cluster/kafka-timing.ts'
import { withRacks } from '../../local-cluster/racks.ts'
import { planOf, withPorts } from '../../local-cluster/node-ports.ts'
import { defaultPort, findFreePorts, PortSearch } from '../../local-cluster/port-search.ts'
import { say } from '../shared/output.ts'
import { settingsOf } from './new-cluster.ts'
import { advertisedName } from '../../local-cluster/advertised-listeners.ts'

/** Applies the flags to an existing cluster. Ports can only change while no node is running. */
export async function changedCluster(
  existing: ClusterState,
  running: ReadonlySet<number>,
  flags: UpFlags,
): Promise<ClusterState> {
  rejectConflictingFlags(existing, running.size > 0, flags)
  const search = new PortSearch()
  const brokers = existing.nodes.filter(({ port }) => port !== null)
  const isMoved = running.size === 0 && flags.port !== undefined && flags.port !== brokers[0]?.port
  let nodes: readonly NodeState[] = existing.nodes
  if (isMoved) nodes = await withNewClientPorts(existing, flags.port ?? defaultPort, search)
  else for (const node of existing.nodes) if (!running.has(node.id)) await keepPorts(node, search)
  const more = (flags.nodes ?? brokers.length) - brokers.length
  if (more > 0) {
    const highestId = Math.max(...nodes.map(({ id }) => id))
    const hasSeparateControllers = nodes.some(({ port }) => port === null)
    const nextPort = (await findFreePorts(Math.max(...nodes.map(({ port }) => port ?? 0)) + 1, more)) ?? 0
    const plan = planAdditions(highestId, more, hasSeparateControllers)
    nodes = [...nodes, ...(await withPorts(existing.dir, plan, nextPort, search))]
  }
  const [before = 0, after = 0] = [existing.nodes, nodes].map(
    (layout) => layout.find(({ port }) => port !== null)?.port ?? 0,
  )
  const earlier = withoutKafkaTiming(existing.settings)
  const own =
    flags.set === undefined
      ? earlier.map((setting) => (setting.startsWith('advertised.') ? movePort(setting, before, after) : setting))
      : settingsOf({ set: flags.set })
  reportDroppedSettings(earlier, own)
  const settings = [...settingsOf({ kafkaTiming: flags.kafkaTiming ?? hasKafkaTiming(existing.settings) }), ...own]
  nodes = withRacks(nodes, flags.racks)
  if (nodes.some(({ id, rack }, index) => running.has(id) && rack !== existing.nodes[index]?.rack))
    throw runningFailure('with other racks', flags)
  const advertise = advertisedName(flags.advertise, existing.advertise)
  return { ...existing, nodes, settings, advertise, host: flags.host ?? existing.host, bootstrap: bootstrapText(nodes) }
}

const keyOf = (setting: string): string => setting.slice(0, setting.indexOf('='))

/** Reports the settings of earlier starts that are dropped, because `--set` replaces all of them. */
function reportDroppedSettings(before: readonly string[], after: readonly string[]): void {
  const keys = after.map(keyOf)
  const dropped = before.filter((setting) => !keys.includes(keyOf(setting)))
  if (dropped.length > 0) say(`--set replaces all earlier settings, so these no longer apply: ${dropped.join(', ')}.`)
}

async function keepPorts(node: NodeState, search: PortSearch): Promise<void> {
  if (node.port !== null) await search.take(node.port, node.id, 'client')
  await search.take(node.peerPort, node.id, 'peer')
}

/** Assigns new client ports. Peer ports do not change, because the quorum stores them as voter addresses. */
async function withNewClientPorts(
  existing: ClusterState,
  first: number,
  search: PortSearch,
): Promise<readonly NodeState[]> {
  for (const { id, peerPort } of existing.nodes) await search.take(peerPort, id, 'peer')
  const placed = await withPorts(existing.dir, planOf(existing.nodes), first, search)
  return existing.nodes.map((node) => ({ ...node, port: placed.find(({ id }) => id === node.id)?.port ?? null }))
}

/** Throws Failure if the flags conflict with the existing cluster. */
function rejectConflictingFlags(state: ClusterState, isRunning: boolean, flags: UpFlags): void {
  const brokers = state.nodes.filter(({ port }) => port !== null).length
  const controllers = state.nodes.length - brokers
  const advice = `Use another --dir for a new cluster, or delete this one and its data with "samsa down --wipe${dirFlag(flags.dir)}".`
  if (flags.nodes !== undefined && flags.nodes < brokers)
    throw new Failure(
      exit.conflict,
      `the cluster in ${flags.dir} already has ${brokers} nodes, more than ${flags.nodes}.`,
      { advice },
    )
  if (flags.controllers !== undefined && flags.controllers !== controllers) {
    const has = controllers === 0 ? 'no separate controllers' : plural(controllers, 'controller')
    throw new Failure(exit.conflict, `the cluster in ${flags.dir} has ${has}, not ${flags.controllers}.`, { advice })
  }
  if (flags.secure === true && state.secure !== true)
    throw new Failure(exit.conflict, `the cluster in ${flags.dir} was created without --secure.`, { advice })
  if (!isRunning) return
  const port = state.nodes[0]?.port
  if (flags.port !== undefined && flags.port !== 0 && flags.port !== port)
    throw runningFailure(`on port ${port}, not ${flags.port}`, flags)
  if (flags.host !== undefined && flags.host !== state.host && !(isLoopback(flags.host) && state.host === undefined))
    throw runningFailure(state.host === undefined ? 'on loopback only' : `with --host ${state.host}`, flags)
  if (advertisedName(flags.advertise, state.advertise) !== state.advertise)
    throw runningFailure(
      state.advertise === undefined ? 'without --advertise' : `with --advertise ${state.advertise}`,
      flags,
    )
  if (flags.kafkaTiming === false && hasKafkaTiming(state.settings)) throw runningFailure('with --kafka-timing', flags)
  const effective = new Map(settingsOf(flags).map((setting) => [keyOf(setting), setting]))
  const different = [...effective.values()].find((setting) => !state.settings.includes(setting))
  if (different !== undefined) throw runningFailure(`without ${different}`, flags)
}

function runningFailure(how: string, { dir }: UpFlags): Failure {
  return new Failure(exit.conflict, `the cluster in ${dir} is already running ${how}.`, {
    advice: `Run "samsa down${dirFlag(dir)}" first.`,
  })
}

/** Throws Failure if `--from` would overwrite an existing cluster. */
export function rejectCopyOverCluster(existing: ClusterState | undefined, { from, dir }: UpFlags): void {
  if (existing === undefined || from === undefined) return
  throw new Failure(exit.conflict, `there is already a cluster in ${dir}.`, {
    advice: `Use another --dir for the copy of "${from}", or delete this cluster with "samsa down --wipe${dirFlag(dir)}".`,
  })
}
