/** `samsa chaos backup|wipe|rollback`: a node loses its data directory, or restarts with an earlier copy of it. */
import { existsSync } from 'node:fs'
import { exit, Failure } from '../../common/failure.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { requireNode, requireState } from '../../local-cluster/cluster-state.ts'
import { selectNodes } from '../../chaos/selectors.ts'
import { recordFault } from '../../local-chaos/local-nodes.ts'
import type { ChaosFlags, DiskLossFlags } from './flags.ts'
import { say } from '../shared/output.ts'
import { actOnNodes, changed, type NodeOutcome } from '../../local-chaos/node-actions.ts'
import {
  backUpDirectory,
  backupPath,
  replaceDirectory,
  risksOfLosing,
  unsafeLossFailure,
} from '../../local-chaos/node-disks.ts'
import { nodesOf, outcomePrinter } from './faults.ts'
import type { FaultKind } from '../../../common/fault-table.ts'

/** How long to wait for lagging replicas and voters to catch up before a command is rejected. */
const catchUpMs = 2000

/** Copies the nodes' data directories for a later rollback. */
export async function chaosBackup(words: readonly string[], flags: ChaosFlags): Promise<void> {
  const report = outcomePrinter('backup', flags)
  const state = await requireState(flags.dir)
  const nodes = (await selectNodes(await nodesOf(flags), words, 'disk')).map((id) => requireNode(state, id))
  // The copy pauses the nodes, which can cause a failover.
  await recordFault(state.dir)
  // Ctrl-C must run the exit handler that resumes a paused node.
  const interrupt = (): never => process.exit(exit.interrupted)
  process.once('SIGINT', interrupt)
  const outcomes: NodeOutcome[] = []
  try {
    for (const node of nodes) {
      const backup = backupPath(state.dir, node.id, 'user')
      await backUpDirectory(state, node, backup)
      outcomes.push(changed(node, `was backed up to ${backup}`))
    }
  } finally {
    process.off('SIGINT', interrupt)
  }
  report(outcomes)
}

/** Kills nodes, empties their directories or restores their backups, and restarts those that were running. */
export async function chaosDiskLoss(kind: FaultKind, words: readonly string[], flags: DiskLossFlags): Promise<void> {
  const report = outcomePrinter(kind, flags)
  const state = await requireState(flags.dir)
  const { dir } = state
  const ids = await selectNodes(await nodesOf(flags), words, 'disk')
  const backupOf = (id: number): string | undefined => (kind === 'wipe' ? undefined : backupPath(dir, id, 'user'))
  const missing = ids.find((id) => kind === 'rollback' && !existsSync(backupPath(dir, id, 'user')))
  if (missing !== undefined)
    throw new Failure(exit.notFound, `node ${missing} has no backup to roll back to.`, {
      advice: `Make one with "samsa chaos backup ${missing}${dirFlag(dir)}", write some records, and try again.`,
    })
  const risks = await risksOfLosing(dir, ids, flags.force === true ? 0 : catchUpMs)
  if (risks.length > 0 && flags.force !== true)
    throw unsafeLossFailure(ids, [...risks, 'Nothing was changed. Add --force to do it anyway.'])
  for (const risk of risks) say(`Warning: ${risk}`)
  await recordFault(dir)
  const wereRunning: number[] = []
  for (const id of ids) if (await replaceDirectory(dir, id, backupOf(id))) wereRunning.push(id)
  const toStart = state.nodes.filter(({ id }) => wereRunning.includes(id))
  const started = toStart.length === 0 ? [] : await actOnNodes('start', state, toStart, { ...flags, warn: say })
  const done = kind === 'wipe' ? 'was wiped' : 'was rolled back to its backup'
  const outcomes = ids.map((id) => {
    const node = started.find((each) => each.id === id)
    return node === undefined
      ? changed({ id, pid: null }, `${done}, and stays down until you run "samsa chaos start ${id}${dirFlag(dir)}"`)
      : changed(node, `${done}, and has restarted`)
  })
  report(outcomes)
}
