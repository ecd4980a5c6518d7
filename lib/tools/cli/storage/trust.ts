/** `samsa storage trust`: lets an operator vouch for a data directory that looks like the copy of a running node. */
import { exit, Failure } from '../../common/failure.ts'
import { printJson, say } from '../shared/output.ts'
import { withStoppedNode } from '../shared/stopped-directory.ts'
import type { TrustFlags } from './flags.ts'

/** Lets a stopped node's vote count in the quorum again. Throws Failure if its directory is known to be outdated. */
export async function storageTrust({ data, json }: TrustFlags): Promise<void> {
  const suspicion = await withStoppedNode(data, (node) => node.trust())
  if (suspicion === 'outdated')
    throw new Failure(exit.failed, `directory "${data}" is known to lack changes that its node has acknowledged.`, {
      advice: 'Start all voters. If that is impossible, see "samsa quorum recover --help".',
    })
  if (json === true) printJson({ changed: suspicion !== null })
  else if (suspicion === null) say(`The vote of "${data}" already counts. Nothing was changed.`)
  else say(`The vote of "${data}" counts again. Start the node.`)
}
