/** `samsa ui`: prints the URL of a local cluster's web UI. */
import type { DirFlags } from '../shared/base-command.ts'
import { exit, Failure } from '../../common/failure.ts'
import { print, printJson, say, styled } from '../shared/output.ts'
import { adminUser } from '../../local-cluster/security-files.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, webUiUrl, requireState } from '../../local-cluster/cluster-state.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { reportIgnoredProfile } from '../target/ignored-profile.ts'

/** Prints the URL and, for a secure cluster, how to log in. */
export async function page(flags: DirFlags): Promise<void> {
  reportIgnoredProfile(flags)
  const state = await requireState(flags.dir)
  const running = await findProcesses(state)
  const url = webUiUrl(state.nodes.filter(({ id }) => running.get(id)?.paused === false))
  if (url === undefined) throw noPage(state, running.size > 0)
  if (flags.json === true) printJson({ page: url })
  else print(styled(url, 'bold'))
  if (state.secure === true) say(`Log in with: samsa user settings ${adminUser} --for page${dirFlag(flags.dir)}`)
}

function noPage({ dir }: ClusterState, isRunning: boolean): Failure {
  const advice = isRunning
    ? '"samsa http" can serve the web UI for any cluster.'
    : `Start the cluster with "samsa up${dirFlag(dir)}".`
  return new Failure(exit.unreachable, `no running node of the cluster in ${dir} serves the web UI.`, { advice })
}
