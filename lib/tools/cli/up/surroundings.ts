/** The conditions that `samsa up` reports because they would surprise its user. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { nodeNames } from '../../../common/enumeration.ts'
import { outdatedNodes, outdatedWarnings } from '../../local-cluster/builds.ts'
import { defaultDir, dirFlag, statePath } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { say } from '../shared/output.ts'
import type { UpFlags } from './flags.ts'
import { describeFault } from '../../../common/fault-text.ts'
import { advertisesUnboundAddress } from '../../local-cluster/advertised-listeners.ts'

const faultsMs = 5000

/** Warns if a new cluster is about to hide the cluster of a parent directory from other commands. */
export function reportParentCluster({ dir, isDirNamed }: UpFlags): void {
  if (isDirNamed === true || existsSync(statePath(dir))) return
  const nearest = resolve(defaultDir())
  if (nearest !== resolve(dir))
    say(
      `Warning: a parent directory has the cluster ${nearest}. This command creates a second one, which commands in this directory then use.`,
    )
}

/** Warns of old builds and injected faults on the nodes that were running before the command. */
export async function reportRunningNodes(state: ClusterState, started: readonly number[]): Promise<void> {
  const nodes = state.nodes.filter(({ id }) => !started.includes(id))
  if (nodes.length === 0) return
  for (const warning of outdatedWarnings(outdatedNodes(nodes), state.dir)) say(warning)
  const { activeFaults } = await import('../../local-cluster/active-faults.ts')
  const faults = await activeFaults({ ...state, nodes }, faultsMs)
  const faulty = nodes.map(({ id }) => id).filter((id) => (faults.get(id) ?? []).length > 0)
  const kinds = new Set(faulty.flatMap((id) => faults.get(id) ?? []).map(describeFault))
  if (faulty.length > 0)
    say(
      `Warning: faults are active on ${nodeNames(faulty)}: ${[...kinds].join('; ')}. Remove them with "samsa chaos heal${dirFlag(state.dir)}".`,
    )
}

/** Warns if a variable sends the commands that `up` suggests to another cluster. */
export function reportOtherTarget({ bootstrap }: ClusterState, { dir }: UpFlags): void {
  const { SAMSA_BOOTSTRAP: addresses, SAMSA_PROFILE: profile, SAMSA_DIR: named } = process.env
  const isOwn = (address: string): boolean =>
    bootstrap.split(',').includes(address.replace(/^localhost:/, '127.0.0.1:'))
  if (addresses) {
    if (!addresses.split(',').some(isOwn))
      say(`Warning: commands will use ${addresses} instead of this cluster, until you unset SAMSA_BOOTSTRAP.`)
  } else if (profile && !named && dirFlag(dir) === '')
    say(`Warning: commands will use profile "${profile}" instead of this cluster, until you unset SAMSA_PROFILE.`)
}

/** Warns if the cluster advertises an IP address on which it does not listen. */
export function reportUnboundAddress(state: ClusterState): void {
  const { advertise } = state
  if (advertisesUnboundAddress(state))
    say(
      `Warning: the cluster listens only on loopback. Unless ${advertise} is forwarded there, also pass --host ${advertise}.`,
    )
}
