/** `samsa cluster maintenance enable` and `disable`. Both can be repeated, and then only wait. */
import { electLeaders } from '../../../client/admin/brokers.ts'
import { describeMaintenance, setMaintenance } from '../../../client/admin/maintenance.ts'
import { describeQuorum } from '../../../client/admin/quorum.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { plural } from '../../../common/quantities.ts'
import type { StopVerdict } from '../../../common/stop-safety.ts'
import { exit, Failure } from '../../common/failure.ts'
import { showPreview } from '../shared/dry-run.ts'
import { print, printJson, say, styled } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { MaintenanceFlags } from './flags.ts'
import { partitionsOn, hiddenPartition } from './hosted-partitions.ts'
import { currentVerdict } from './safe-to-stop.ts'

const pollMs = 250

/** Moves all leadership off a node, and waits until the node is safe to stop. */
export async function enableMaintenance(id: number, flags: MaintenanceFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    await requireNode(cluster, id, timeoutMs)
    await change(cluster, id, 'enable', flags, timeoutMs)
    if (flags.dryRun === true) {
      const would = [`put node ${id} into maintenance mode.`]
      return showPreview({ json: { node: id, maintenance: true }, would, notChecked: [] }, flags)
    }
    const { reasons, warnings } = await untilNoReasons(cluster, flags, () => drainVerdict(cluster, id, timeoutMs))
    if (reasons.length > 0)
      throw new Failure(exit.unreachable, `node ${id} is not safe to stop yet. ${reasons.join(' ')}`, {
        advice: `The node stays in maintenance mode. Run this command again, or "${disableCommand(id)}".`,
      })
    if (flags.json === true) return printJson({ node: id, maintenance: true, warnings })
    print(`Node ${id} is in maintenance mode, and it is safe to stop.`)
    for (const warning of warnings) print(styled(`  Warning: ${warning}`, 'yellow'))
    say(`When the node is running again, run "${disableCommand(id)}".`)
  })
}

/** Ends maintenance mode, and waits until the node is in sync and leads its partitions again. */
export async function disableMaintenance(id: number, flags: MaintenanceFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    if (!(await describeMaintenance(cluster, timeoutMs)).includes(id)) await requireNode(cluster, id, timeoutMs)
    await change(cluster, id, 'disable', flags, timeoutMs)
    if (flags.dryRun === true) {
      const would = [`end the maintenance mode of node ${id}.`]
      return showPreview({ json: { node: id, maintenance: false }, would, notChecked: [] }, flags)
    }
    const { reasons, leaders } = await untilNoReasons(cluster, flags, () => restoreLeaders(cluster, id, timeoutMs))
    if (reasons.length > 0)
      throw new Failure(
        exit.unreachable,
        `node ${id} has left maintenance mode, but is not ready. ${reasons.join(' ')}`,
        {
          advice: 'Run this command again to keep waiting.',
        },
      )
    if (flags.json === true) printJson({ node: id, maintenance: false, leaders })
    else print(`Node ${id} has left maintenance mode, and leads ${plural(leaders, 'partition')}.`)
  })
}

const disableCommand = (id: number): string => `samsa cluster maintenance disable ${id}`

/** Throws Failure unless the node is a broker or a voter. */
async function requireNode(cluster: Cluster, id: number, timeoutMs: number): Promise<void> {
  const [{ brokers }, { voters }] = [
    await describeCluster(cluster, timeoutMs),
    await describeQuorum(cluster, timeoutMs),
  ]
  const known = [...new Set([...brokers, ...voters].map((node) => node.id))].sort((a, b) => a - b)
  if (!known.includes(id)) throw new Failure(exit.notFound, `node ${id} does not exist. Nodes: ${known.join(', ')}.`)
}

async function change(
  cluster: Cluster,
  id: number,
  action: 'enable' | 'disable',
  { dryRun }: MaintenanceFlags,
  timeoutMs: number,
): Promise<void> {
  try {
    await setMaintenance(cluster, id, action, timeoutMs, dryRun)
  } catch (error) {
    if (!(error instanceof ResponseError) || error.error !== 'INVALID_CONFIG') throw error
    const other = (await describeMaintenance(cluster, timeoutMs)).find((candidate) => candidate !== id)
    if (other !== undefined)
      throw new Failure(exit.conflict, `node ${other} is in maintenance mode, which only one node can be at a time.`, {
        advice: `When node ${other} is running again, run "${disableCommand(other)}".`,
      })
    // An earlier release does not know that the config is a list, so it rejects the operation itself.
    if (error.detail?.includes('not LIST') !== true) throw error
    throw new Failure(exit.failed, 'the active controller does not support maintenance mode.', {
      advice: `Upgrade all nodes first. Until then, use "samsa cluster safe-to-stop ${id} --wait".`,
      detail: error.message,
      cause: error,
    })
  }
}

/** Repeats a check until it finds no reason to wait or the time is up, and returns its last result. */
async function untilNoReasons<Result extends { readonly reasons: readonly string[] }>(
  cluster: Cluster,
  { wait = Infinity }: MaintenanceFlags,
  check: () => Promise<Result>,
): Promise<Result> {
  const deadline = performance.now() + wait * 1000
  for (let shown = ''; ; await cluster.delay(pollMs)) {
    const result = await check()
    if (result.reasons.length === 0 || performance.now() >= deadline) return result
    const text = result.reasons.join(' ')
    if (text !== shown) say(`Waiting. ${text}`)
    shown = text
  }
}

/** Adds to the verdict of `safe-to-stop` the leadership that the node has yet to hand over. */
async function drainVerdict(cluster: Cluster, id: number, timeoutMs: number): Promise<StopVerdict> {
  const verdict = await currentVerdict(cluster, id, timeoutMs)
  if (verdict.reasons.length > 0) return verdict
  const { leaderId, voters } = await describeQuorum(cluster, timeoutMs)
  const led = (await partitionsOn(cluster, [id], timeoutMs)).filter(
    ({ leader, isr }) => leader === id && isr.length > 1,
  )
  const reasons = [
    ...(leaderId === id && voters.length > 1 ? [`Node ${id} still leads the metadata quorum.`] : []),
    ...(led.length > 0 ? [`Node ${id} still leads ${plural(led.length, 'partition')}.`] : []),
  ]
  return { ...verdict, reasons }
}

/** Elects the node for its preferred partitions once it is in sync. Returns what is still missing. */
export async function restoreLeaders(
  cluster: Cluster,
  id: number,
  timeoutMs: number,
): Promise<{ readonly reasons: readonly string[]; readonly leaders: number }> {
  const hosted = await partitionsOn(cluster, [id], timeoutMs)
  const leaders = hosted.filter(({ leader }) => leader === id).length
  const waitFor = (reason: string) => ({ reasons: [reason], leaders })
  const { brokers } = await describeCluster(cluster, timeoutMs)
  if (brokers.some((broker) => broker.id === id && broker.fenced)) return waitFor(`Node ${id} is not running.`)
  const behind = hosted.filter(({ leader, isr }) => leader >= 0 && !isr.includes(id)).length
  if (behind > 0)
    return waitFor(`${plural(behind, 'replica')} of node ${id} ${behind === 1 ? 'is' : 'are'} not in sync.`)
  const elsewhere = hosted.filter(({ leader, replicas }) => replicas[0] === id && leader >= 0 && leader !== id)
  if (elsewhere.length === 0) return { reasons: [], leaders }
  // Only an election for all partitions reaches those that the user cannot name.
  const selected = elsewhere.some(({ partition }) => partition === hiddenPartition) ? null : elsewhere
  const rejection = (await electLeaders(cluster, 'preferred', selected, timeoutMs)).find(
    ({ error }) => error !== undefined && error.error !== 'ELECTION_NOT_NEEDED',
  )
  if (rejection?.error !== undefined) {
    // The controller does not elect a slow node, for however long that lasts. Leader balancing elects it afterwards.
    say(`Node ${id} is in sync, but does not lead all its partitions yet. ${rejection.error.message}`)
    return { reasons: [], leaders }
  }
  return waitFor(`Node ${id} is taking over ${plural(elsewhere.length, 'partition')}.`)
}
