/** `samsa down`: stops the cluster in a directory, and with `--wipe` deletes its data. */
import type { DownFlags } from './flags.ts'
import { rmdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { historiesPath } from '../../local-chaos/history-file.ts'
import { showPreview } from '../shared/dry-run.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say } from '../shared/output.ts'
import {
  configPath,
  defaultDir,
  dirFlag,
  logPath,
  newClusterDir,
  olderLogPath,
  securityPath,
} from '../../local-cluster/cluster-files.ts'
import { openGate } from '../../local-cluster/declaration-gate.ts'
import { type ClusterState, type NodeState, readState, removeState } from '../../local-cluster/cluster-state.ts'
import { markStopped } from '../../local-cluster/mark-stopped.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { removeGitignore } from '../../local-cluster/gitignore.ts'
import { stopNode, type StopOutcome } from '../../local-cluster/launch.ts'
import { activeController } from '../../local-cluster/node-targets.ts'
import { killNodesOfDeletedFolder, rejectRunningOrphans } from '../../local-cluster/orphans.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { readyMarkPaths } from '../../local-cluster/ready-mark.ts'
import { removePath } from '../../../platform/files.ts'
import { rememberLocalCluster } from '../target/local-folders.ts'

/** The timeout for finding the active controller, which is stopped last. */
const controllerMs = 500

/** Stops every node, and returns when all processes have exited. */
export async function down(flags: DownFlags): Promise<void> {
  if (flags.dryRun === true) return preview(flags)
  // Without a cluster there is no directory to lock, and none should be created.
  if ((await readState(flags.dir)) === undefined) return reportNoCluster(flags)
  const stopped = await withDirectoryLock(resolve(flags.dir), async () => {
    const state = await readState(flags.dir)
    if (state === undefined) return undefined
    const outcomes: { node: NodeState; outcome: StopOutcome }[] = []
    for (const nodes of await inStopOrder(state)) {
      outcomes.push(
        ...(await Promise.all(
          nodes.map(async (node) => ({ node, outcome: await stopNode(state.dir, node, flags.grace * 1000) })),
        )),
      )
    }
    outcomes.sort((a, b) => a.node.id - b.node.id)
    if (flags.wipe === true) await wipe(state)
    else
      await markStopped(
        state,
        state.nodes.map(({ id }) => id),
        say,
      )
    return { state, outcomes }
  })
  if (stopped === undefined) return reportNoCluster(flags)
  const { state, outcomes } = stopped
  if (flags.wipe === true) await rmdir(state.dir).catch(() => undefined) // This fails if the directory contains the user's own files.
  if (flags.json === true) {
    printJson({
      dir: state.dir,
      wiped: flags.wipe === true,
      nodes: outcomes.map(({ node, outcome }) => ({ id: node.id, pid: node.pid, outcome })),
    })
    return
  }
  for (const { node, outcome } of outcomes) {
    print(
      `Node ${node.id}${node.pid === null ? '' : ` (pid ${node.pid})`} ${outcome === 'killed' ? `did not stop within ${flags.grace} s and was killed` : outcome}.`,
    )
  }
  const dir = dirFlag(flags.dir)
  print(
    flags.wipe === true
      ? `Deleted all data in ${state.dir}.`
      : `The data is kept in ${state.dir}. Use "samsa up${dir}" to start again, or "samsa down --wipe${dir}" to delete it.`,
  )
}

async function preview(flags: DownFlags): Promise<void> {
  const state = await readState(flags.dir)
  const running = state === undefined ? [] : [...(await findProcesses(state))]
  const nodes = running.map(([id, { pid }]) => ({ id, pid }))
  const would = nodes.map(({ id, pid }) => `stop node ${id} (pid ${pid}).`)
  const isWiped = flags.wipe === true && state !== undefined
  if (isWiped) would.push(`delete all data in ${state.dir}.`)
  const orphans = 'whether any nodes whose directory was deleted are still running and would be stopped'
  const notChecked = [state === undefined ? orphans : 'whether they stop in time']
  if (state === undefined && flags.json !== true)
    return say(`There is no cluster in ${flags.dir}. Not checked: ${orphans}.`)
  showPreview({ json: { dir: resolve(flags.dir), wiped: isWiped, nodes }, would, notChecked }, flags)
}

/** Groups the nodes into shutdown stages. The active controller stops last, so that no node waits for an election. */
export async function inStopOrder(state: ClusterState): Promise<readonly (readonly NodeState[])[]> {
  const active = await activeController(state, controllerMs).catch(() => undefined)
  const rank = ({ id, roles }: NodeState): number => (id === active ? 2 : roles.includes('controller') ? 1 : 0)
  return [0, 1, 2].map((stage) => state.nodes.filter((node) => rank(node) === stage))
}

async function reportNoCluster(flags: DownFlags): Promise<void> {
  const ended = await killNodesOfDeletedFolder(flags.dir)
  if (ended.length > 0) say(`Stopped ${plural(ended.length, 'node')} whose directory was deleted.`)
  await rejectRunningOrphans(flags.dir)
  if (flags.json === true) printJson({ dir: resolve(flags.dir), nodes: [] })
  else {
    const nearest = defaultDir()
    const isAbove = flags.wipe === true && nearest !== flags.dir && flags.dir === newClusterDir()
    const other = isAbove ? ` "samsa down --wipe --dir ${nearest}" deletes the cluster in the parent directory.` : ''
    print(`There is no cluster in ${flags.dir}.${other}`)
  }
}

/** Deletes only the files that "samsa up" created. */
async function wipe(state: ClusterState): Promise<void> {
  openGate(state.dir)
  await rememberLocalCluster(state.dir)
  await Promise.all(
    state.nodes.map(async ({ id, dataDir }) => {
      await removePath(dataDir)
      for (const log of [logPath(state.dir, id), olderLogPath(state.dir, id)]) await removePath(log)
      await removePath(configPath(state.dir, id))
      for (const mark of readyMarkPaths(state.dir, id)) await removePath(mark)
    }),
  )
  for (const path of [historiesPath(state.dir), securityPath(state.dir)]) await removePath(path)
  await removeGitignore(state.dir)
  await removeState(state.dir)
}
