/** Distinguishes a rejected administrator password from nodes that do not respond. */
import { existsSync } from 'node:fs'
import { ResponseError } from '../../client/errors.ts'
import { exit, Failure } from '../common/failure.ts'
import { clientConfigPath, dirFlag } from './cluster-files.ts'
import type { ClusterState } from './cluster-state.ts'
import { queryNodes } from './node-client.ts'

/** Returns the advice for an administrator who cannot authenticate. */
export function resetAdvice(dir: string): string {
  return `To set a new password, run "samsa down${dirFlag(dir)}", then "samsa up --reset-admin${dirFlag(dir)}".`
}

/** Throws Failure if the stored password of a secure cluster is missing, or all nodes that respond reject it. */
export async function requireAdminAccess({ dir, nodes, secure }: ClusterState, timeoutMs: number): Promise<void> {
  if (secure !== true) return
  const path = clientConfigPath(dir, 'admin')
  const advice = resetAdvice(dir)
  if (!existsSync(path))
    throw new Failure(exit.denied, `${path}, with the password of "admin", is missing.`, { advice })
  const errors = await Promise.any(
    nodes.map((node) => queryNodes([node], timeoutMs, (cluster) => cluster.metadata([]))),
  ).then(
    () => [],
    (all: AggregateError) => all.errors as unknown[],
  )
  if (errors.some((error) => error instanceof ResponseError && error.error === 'SASL_AUTHENTICATION_FAILED'))
    throw new Failure(exit.denied, `the cluster rejects the password of "admin" in ${path}.`, { advice })
}
