/** `samsa user …` */
import type { PasswordFlags } from './flags.ts'
import { randomBytes } from 'node:crypto'
import { deleteUser, listUsers, setPassword, type User } from '../../../client/admin/users.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis } from '../../../common/ids.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { type DryRunFlags, permission, showPreview } from '../shared/dry-run.ts'
import { bootstrapOf, withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, similarName } from '../../common/failure.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { readPassword } from './password.ts'
import { updateStoredPassword } from '../../local-cluster/prepare-security.ts'
import { resetAdvice } from '../../local-cluster/rejected-admin.ts'
import { unlessAlreadyDone } from '../../common/change.ts'

async function findUser(cluster: Cluster, name: string, timeoutMs: Millis): Promise<User | undefined> {
  return (await listUsers(cluster, [name], timeoutMs))[0]
}

/** Creates the failure for an unknown user. `others` are the existing users, for a suggestion. */
export function noUser(name: string, others: readonly string[] = []): Failure {
  const advice = similarName(name, others) ?? '"samsa user list" shows all users.'
  return new Failure(exit.notFound, `there is no user "${name}".`, { advice })
}

/** Creates a user. */
export async function userCreate(name: string, flags: PasswordFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    if ((await findUser(cluster, name, timeoutMs)) !== undefined)
      throw new Failure(exit.conflict, `user "${name}" already exists.`, {
        advice: `"samsa user password ${name}" changes the password.`,
      })
    if (flags.dryRun === true) return preview(name, `create user ${name}.`, ['the password', permission], flags)
    return setNewPassword(cluster, name, flags, timeoutMs, `Created user ${name}.`)
  })
}

/** Changes the password of a user. */
export async function userPassword(name: string, flags: PasswordFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    if ((await findUser(cluster, name, timeoutMs)) === undefined) throw noUser(name)
    if (flags.dryRun === true)
      return preview(name, `change the password of ${name}.`, ['the password', permission], flags)
    return setNewPassword(cluster, name, flags, timeoutMs, `Changed the password of ${name}.`)
  })
}

function preview(name: string, would: string, notChecked: readonly string[], flags: DryRunFlags): void {
  showPreview({ json: { name }, would: [would], notChecked }, flags)
}

async function setNewPassword(
  cluster: Cluster,
  name: string,
  flags: PasswordFlags,
  timeoutMs: Millis,
  done: string,
): Promise<void> {
  const { generate, json } = flags
  const password = generate === true ? randomBytes(18).toString('base64url') : await readPassword(name)
  await setPassword(cluster, { name, password, salt: randomBytes(16) }, timeoutMs)
  // Update the stored client config, or the admin of a secure local cluster would be locked out.
  const { state } = await bootstrapOf(flags)
  if (state?.secure === true) await updateStoredPassword(state.dir, name, password)
  if (json === true) printJson({ name, ...(generate === true ? { password } : {}) })
  else {
    say(state?.secure === true ? `${done} "samsa user settings ${name}" prints the client settings.` : done)
    if (generate === true) print(password)
  }
}

/** Shows all users. */
export async function userList(flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const users = await listUsers(cluster, [], timeoutMs)
    if (flags.json === true) printJson({ users })
    else if (users.length === 0) say('There are no users.')
    else
      print(
        table(
          ['USER', 'MECHANISMS'],
          users.map(({ name, mechanisms }) => [name, mechanisms.join(', ')]),
        ),
      )
  })
}

/** Deletes a user. */
export async function userDelete(name: string, flags: DryRunFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const user = await findUser(cluster, name, timeoutMs)
    if (user === undefined) throw noUser(name)
    if (name === cluster.deps.login?.user) {
      const { state } = await bootstrapOf(flags)
      const advice = state?.secure === true && name === 'admin' ? ` ${resetAdvice(state.dir)}` : ''
      say(`samsa: warning: your commands authenticate as "${name}", so they fail once that user is deleted.${advice}`)
    }
    if (flags.dryRun === true) return preview(name, `delete user ${name}.`, [permission], flags)
    await unlessAlreadyDone('RESOURCE_NOT_FOUND', deleteUser(cluster, user, timeoutMs))
    if (flags.json === true) printJson({ name })
    else say(`Deleted user ${name}.`)
  })
}
