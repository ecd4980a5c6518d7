/**
 * Replaces a lost password, or credentials that an earlier release had not flushed before a power loss. The nodes store
 * only hashes, so they run once with the admin's new password in their configs, as when a first user is created
 * (docs/operate/security.md).
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { setPassword } from '../../../client/admin/users.ts'
import { flushPath } from '../../../platform/durable-files.ts'
import { exit, Failure } from '../../common/failure.ts'
import { clientConfigPath, dirFlag, securityPath } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, isBlank } from '../../local-cluster/cluster-state.ts'
import { startNodes, stopNode } from '../../local-cluster/launch.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import {
  createUsers,
  newAuthority,
  newPassword,
  prepareSecurity,
  readAuthority,
  updateStoredPassword,
  writePrivate,
} from '../../local-cluster/prepare-security.ts'
import { javaSettings } from '../../local-cluster/client-settings.ts'
import { waitUntilReady } from '../../local-cluster/readiness.ts'
import {
  adminUser,
  appUser,
  authorityPath,
  nodeKeyPath,
  passwordResetPath,
} from '../../local-cluster/security-files.ts'
import { say } from '../shared/output.ts'
import { passwordOf } from '../user/settings.ts'

/** Keeps what has survived, and leaves the nodes stopped. The caller holds the directory lock. Throws Failure. */
export async function rebuildCredentials(
  state: ClusterState,
  running: ReadonlySet<number>,
  timeoutMs: number,
): Promise<ClusterState> {
  const { dir } = state
  if (existsSync(adminOnlyPath(dir))) return resetAdmin(state, running, timeoutMs)
  requireStopped(dir, running)
  say(`Credentials in ${securityPath(dir)} are empty, probably because of a power loss. Replacing them.`)
  const password = (await passwordOf(dir, adminUser)) ?? newPassword()
  const passwords = { [adminUser]: password, [appUser]: (await passwordOf(dir, appUser)) ?? newPassword() }
  // While this file exists, the next start repeats all steps.
  await writePrivate(passwordResetPath(dir), password)
  const authority = await usableAuthority(state)
  await createUsers(dir, authority, passwords)
  await prepareSecurity(state)
  const started = await storePasswords(state, authority, passwords, timeoutMs)
  say(`Update your applications with the output of "samsa user settings ${appUser}${dirFlag(dir)}".`)
  return started
}

/** While this file exists, the repetition of an interrupted reset leaves the other users alone. */
const adminOnlyPath = (dir: string): string => `${passwordResetPath(dir)}-admin`

/** Like `rebuildCredentials`, but only gives the admin a new password. It also recreates a deleted admin. */
export async function resetAdmin(
  state: ClusterState,
  running: ReadonlySet<number>,
  timeoutMs: number,
): Promise<ClusterState> {
  const { dir } = state
  requireStopped(dir, running)
  const password = newPassword()
  await writePrivate(adminOnlyPath(dir), adminUser)
  await writePrivate(passwordResetPath(dir), password)
  const started = await storePasswords(state, await usableAuthority(state), { [adminUser]: password }, timeoutMs)
  say(`The new password of "${adminUser}" is in ${clientConfigPath(dir, adminUser)}.`)
  return started
}

function requireStopped(dir: string, running: ReadonlySet<number>): void {
  if (running.size === 0) return
  throw new Failure(exit.conflict, `the lost credentials in ${securityPath(dir)} cannot be replaced while nodes run.`, {
    advice: `Run "samsa down${dirFlag(dir)}", and try again.`,
  })
}

async function storePasswords(
  state: ClusterState,
  authority: string,
  passwords: Readonly<Record<typeof adminUser, string>>,
  timeoutMs: number,
): Promise<ClusterState> {
  const { dir } = state
  const ids = state.nodes.map(({ id }) => id)
  const password = passwords[adminUser]
  await writePrivate(clientConfigPath(dir, adminUser), javaSettings({ user: adminUser, password, authority }, 'PLAIN'))
  const started = await startNodes(state, ids)
  try {
    await waitUntilReady(started, ids, [], timeoutMs)
    await queryNodes(started.nodes, timeoutMs, async (cluster) => {
      for (const [name, password] of Object.entries(passwords))
        await setPassword(cluster, { name, password, salt: randomBytes(16) }, timeoutMs)
    })
  } finally {
    await Promise.all(started.nodes.map((node) => stopNode(dir, node, timeoutMs)))
  }
  await updateStoredPassword(dir, adminUser, password)
  await rm(passwordResetPath(dir))
  await rm(adminOnlyPath(dir), { force: true })
  await flushPath(securityPath(dir))
  return started
}

/** Returns the CA certificate. If the CA is lost, it is replaced, and the certificates of the nodes are deleted. */
async function usableAuthority(state: ClusterState): Promise<string> {
  const { dir, nodes } = state
  const stored = await readAuthority(dir)
  if (stored !== undefined && !isBlank(stored.key) && !isBlank(stored.certificate)) return stored.certificate
  for (const path of [...nodes.map(({ id }) => nodeKeyPath(dir, id)), authorityPath(dir)])
    await rm(path, { force: true })
  return (await newAuthority(state)).certificate
}
