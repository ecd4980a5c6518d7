/** `samsa ps`: the clusters of `samsa up` and `samsa exec` that are running on this machine. */
import type { PsFlags } from './flags.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { readState } from '../../local-cluster/cluster-state.ts'
import { type RunningNode, runningNodes } from '../../local-cluster/processes.ts'

/** Lists clusters by their directories. */
export async function ps(flags: PsFlags): Promise<void> {
  // A node that is too busy to respond may have no known directory.
  const nodes = (await runningNodes()).filter(({ dir }) => dir !== '')
  const dirs = [...new Set(nodes.map(({ dir }) => dir))].sort()
  const clusters = (
    await Promise.all(
      dirs.map((dir) =>
        clusterOf(
          dir,
          nodes.filter((node) => node.dir === dir),
        ),
      ),
    )
  ).flat()
  if (flags.json === true) printJson({ clusters })
  else if (clusters.length === 0) say('No cluster is running. "samsa up" starts one.')
  else
    print(
      table(
        ['ADDRESS', 'NODES', 'DIRECTORY'],
        clusters.map(({ dir, bootstrap, nodes: all, running }) => [
          bootstrap.split(',')[0] ?? '',
          running === all ? String(all) : `${running} of ${all}`,
          dir,
        ]),
      ),
    )
}

/** Summarizes a cluster. Returns an empty list if `dir` has no readable cluster state, as for a standalone node. */
async function clusterOf(dir: string, running: readonly RunningNode[]) {
  const state = await readState(running[0]?.folder ?? dir).catch(() => undefined)
  return state === undefined
    ? []
    : [{ dir, bootstrap: state.bootstrap, nodes: state.nodes.length, running: running.length }]
}
