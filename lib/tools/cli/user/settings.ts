/** `samsa user settings` */
import type { SettingsFlags } from './flags.ts'
import { readFile } from 'node:fs/promises'
import { listUsers } from '../../../client/admin/users.ts'
import { jaasOptions } from '../../../config/jaas.ts'
import { parseProperties } from '../../../config/parse.ts'
import { noUser } from './user.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { clientConfigPath } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, webUiUrl, requireState } from '../../local-cluster/cluster-state.ts'
import { hostListeners } from '../../local-cluster/host-listeners.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { print, printJson, say } from '../shared/output.ts'
import { settingsFor } from '../../local-cluster/client-settings.ts'
import { authorityPath } from '../../local-cluster/security-files.ts'

/** How long nodes may take to list the users. */
const usersMs = 3000

/** Prints client settings to paste into an application. */
export async function userSettings(user: string, flags: SettingsFlags): Promise<number> {
  const settings = Object.hasOwn(settingsFor, flags.for) ? settingsFor[flags.for] : undefined
  if (settings === undefined)
    throw usageFailure(`there are no settings for "${flags.for}".`, `Use ${Object.keys(settingsFor).join(', ')}.`)
  const state = await requireState(flags.dir)
  if (state.secure !== true)
    throw new Failure(exit.conflict, `clients of the cluster in ${flags.dir} do not need to authenticate.`, {
      advice: `They need only its address: ${state.bootstrap}.`,
    })
  await rejectUnknownUser(user, state)
  const outside = state.nodes.flatMap(({ port }) => (port === null ? [] : hostListeners(state.host, port).slice(0, 1)))
  const bootstrap = outside.length === 0 ? state.bootstrap : outside.map(({ address }) => address).join(',')
  const password = await passwordOf(state.dir, user)
  const page = webUiUrl(state.nodes)
  if (page === undefined && ['page', 'curl'].includes(flags.for))
    throw new Failure(exit.notFound, `no node of the cluster in ${flags.dir} serves the web UI.`)
  const place = { bootstrap, user, authorityPath: authorityPath(state.dir), page: page ?? '' }
  // The web UI's URL contains the encoded password, so a placeholder cannot be used here.
  const asksForLogin = flags.for === 'page' && password === undefined
  const text = asksForLogin ? place.page : settings({ ...place, password: password ?? 'PASSWORD' })
  if (flags.json === true) printJson({ user, bootstrap, authority: authorityPath(state.dir) })
  else print(text)
  if (asksForLogin) say(`Log in there as "${user}", whose password is not stored here.`)
  else if (password === undefined) {
    say(`Replace PASSWORD with the password of "${user}", which is not stored here.`)
    if (flags.for === 'java') say(String.raw`In the password, write " as \\" and \ as \\\\.`)
  }
  return exit.ok
}

/** Throws Failure if the user does not exist. The check is skipped if the cluster is unreachable. */
async function rejectUnknownUser(user: string, { nodes }: ClusterState): Promise<void> {
  const users = await queryNodes(nodes, usersMs, (cluster) => listUsers(cluster, [], usersMs)).catch(() => undefined)
  if (users?.some(({ name }) => name === user) === false)
    throw noUser(
      user,
      users.map(({ name }) => name),
    )
}

/** Returns a user's password if it is stored, which is the case only for the users that "samsa up" created. */
export async function passwordOf(dir: string, user: string): Promise<string | undefined> {
  if (!/^[\w.-]+$/.test(user)) return undefined
  const text = await readFile(clientConfigPath(dir, user), 'utf8').catch(() => '')
  const module = parseProperties(user, text).entries.get('sasl.jaas.config')?.value
  return jaasOptions(module ?? '').get('password')
}
