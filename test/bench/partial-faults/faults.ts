/** The lasting faults. Node A is the active controller, and B and C are the other nodes. */
import { type FaultCommand, injectFaults } from '../../../lib/client/admin/faults.ts'
import type { Fault } from '../../../lib/common/faults.ts'
import type { NodeId } from '../../../lib/common/ids.ts'
import { type Hosts, ids } from './hosts.ts'
import { clientOf, type Nodes } from './nodes.ts'

/** Injects a fault into `node`, or into its link to `peer`. May return a function that ends it. */
type Inject = (stage: { hosts: Hosts; nodes: Nodes; node: NodeId; peer: NodeId }) => unknown

export interface Row {
  readonly name: string
  readonly isOnController: boolean
  readonly limitMs: number
  readonly inject: Inject
}

export async function command(id: NodeId, faults: FaultCommand): Promise<void> {
  const client = clientOf(id)
  await injectFaults(client, faults).finally(() => client.close())
}

const othersOf = (node: NodeId) => ids.filter((id) => id !== node)
const own =
  (fault: Fault): Inject =>
  ({ node }) =>
    command(node, { faults: [fault] })
export const lossy =
  (percent: number): Inject =>
  ({ hosts, node, peer }) => [hosts.drop(node, peer, percent), hosts.drop(peer, node, percent)]
const onlySends: Inject = ({ hosts, node }) => othersOf(node).map((other) => hosts.drop(other, node))
const onlyReceives: Inject = ({ hosts, node }) => othersOf(node).map((other) => hosts.drop(node, other))
const isolation: Inject = (stage) => [onlySends(stage), onlyReceives(stage)]

/** Delays are injected by the node, because a packet filter cannot delay packets. */
const slowLinks = (delayMs: number) => own({ kind: 'slow', peers: 'all', direction: 'both', delayMs, lossRate: 0 })
const slowLink =
  (delayMs: number): Inject =>
  ({ node, peer }) =>
    command(node, { faults: [{ kind: 'slow', peers: [peer], direction: 'both', delayMs, lossRate: 0 }] })

const slowCpu: Inject = ({ nodes, node }) => {
  const pause = (): void => {
    nodes.signal(node, 'SIGSTOP')
    setTimeout(() => nodes.signal(node, 'SIGCONT'), 600)
  }
  pause()
  const timer = setInterval(pause, 700)
  return () => clearInterval(timer)
}

export const exit: Inject = ({ nodes, node }) => {
  nodes.signal(node, 'SIGKILL')
  return () => nodes.start(node)
}

const hang: Inject = ({ nodes, node }) => {
  nodes.signal(node, 'SIGSTOP')
  return () => nodes.signal(node, 'SIGCONT')
}

export const freeze: Inject = ({ nodes, node }) => {
  nodes.volumes.get(node)?.freeze()
  return () => nodes.volumes.get(node)?.thaw()
}

/** Returns the rows for a fault on B, and on the controller. */
function both(name: string, inject: Inject, limitMs = 3000, controllerLimitMs = limitMs): readonly Row[] {
  const [onB, onA] = name.startsWith('link') ? ['B-C', 'A-B'] : ['B', 'A']
  return [
    { name: `${name}, ${onB}`, isOnController: false, limitMs, inject },
    { name: `${name}, ${onA}`, isOnController: true, limitMs: controllerLimitMs, inject },
  ]
}

const delayed = (delayMs: number): readonly Row[] => [
  ...both(`disk adds ${delayMs} ms`, own({ kind: 'diskSlow', delayMs })),
  ...both(`all links add ${delayMs} ms`, slowLinks(delayMs), 5000),
  ...both(`link adds ${delayMs} ms`, slowLink(delayMs), 3000, 5000),
]

const matrix: readonly Row[] = [
  ...both('exit', exit),
  ...both('hang', hang),
  ...both('isolation', isolation),
  ...both('only sends', onlySends),
  ...both('only receives', onlyReceives),
  ...both('stalled disk', own({ kind: 'diskSlow', delayMs: 10_000 })),
  ...both('frozen file system', freeze),
  ...both('full disk', own({ kind: 'diskFull' })),
  ...both('slow CPU', slowCpu, 3000, 5000),
  ...delayed(500),
  ...both('link cut', lossy(100)),
  ...both('link cut one way', ({ hosts, node, peer }) => hosts.drop(node, peer)),
  ...both('link loses 30%', lossy(30), 3000, 5000),
]

const compared = ['link cut, B-C', 'link loses 30%, B-C', 'slow CPU, B', 'link cut, A-B', 'isolation, B']

/** The sets of rows. Only the rows of `table` and `kernel` also work on Kafka. */
export const suites: Readonly<Record<string, readonly Row[]>> = {
  table: compared.flatMap((name) => matrix.filter((row) => row.name === name)),
  kernel: matrix.filter(({ name }) => /^(exit|isolation|frozen|slow CPU|link cut,|link loses)/.test(name)),
  matrix,
  sweep: [50, 150, 250, 1000, 2000, 5000].flatMap(delayed),
}
