/** `samsa cert renew` */
import type { DirFlags } from '../shared/base-command.ts'
import { exit, Failure } from '../../common/failure.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { print, printJson } from '../shared/output.ts'
import { renewCertificates } from '../../local-cluster/prepare-security.ts'
import { certificateOf } from '../../local-cluster/security-files.ts'

/** Issues new certificates to all nodes from the same CA, so that clients need no changes. */
export async function certRenew(flags: DirFlags): Promise<number> {
  const state = await requireState(flags.dir)
  if (state.secure !== true)
    throw new Failure(
      exit.conflict,
      `the cluster in ${flags.dir} has no certificates, because it was created without --secure.`,
    )
  await withDirectoryLock(state.dir, () => renewCertificates(state))
  const nodes = state.nodes.map(({ id }) => {
    const validTo = certificateOf(state.dir, id)?.validTo
    return { id, validTo: validTo === undefined ? null : new Date(validTo).toISOString() }
  })
  if (flags.json === true) printJson({ nodes })
  else for (const { id, validTo } of nodes) print(`Node ${id}: valid until ${validTo?.slice(0, 10) ?? '?'}`)
  return exit.ok
}
