/** Starts and removes the cluster of `samsa exec`, which uses a temporary directory and free ports. */
import { treatAsTemporary } from '../../../platform/durable-files.ts'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exit, usageFailure } from '../../common/failure.ts'
import { type ClusterState, readState } from '../../local-cluster/cluster-state.ts'
import { separateOn } from '../up/copied-cluster.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { killNode, startNodes } from '../../local-cluster/launch.ts'
import { newCluster, settingsOf } from '../up/new-cluster.ts'
import { onOtherPorts, withHttpPorts } from '../../local-cluster/node-ports.ts'
import { testSettings, validateConfigs } from '../../local-cluster/node-config.ts'
import { tryListen } from '../../local-cluster/port-search.ts'
import { advertisedName, checkAddresses, withAdvertisedPorts } from '../../local-cluster/advertised-listeners.ts'
import { portsOf } from '../../local-cluster/port-reservations.ts'
import { watchCluster } from './watchdog.ts'

/** Options of the temporary cluster. */
export interface TemporaryClusterFlags {
  readonly nodes?: number
  readonly controllers?: number
  /** The name of a saved cluster. */
  readonly from?: string
  readonly set?: readonly (readonly [string, string])[]
  readonly secure?: true
  readonly host?: string
  readonly advertise?: string
  /** The startup timeout in seconds. */
  readonly timeout: number
}

/**
 * The maximum number of start attempts. A start is retried if another process takes a port before the node binds it.
 */
const maxStarts = 5

/** Starts the nodes, and waits until they are ready. Throws Failure. */
export async function startTemporaryCluster(dir: string, flags: TemporaryClusterFlags): Promise<ClusterState> {
  await checkAddresses(flags)
  treatAsTemporary(dir)
  for (let start = 1; ; start++) {
    const planned =
      flags.from === undefined ? await emptyCluster(dir, flags) : await copyOfSaved(flags.from, dir, flags)
    if (flags.set !== undefined) await validateConfigs(planned)
    if (planned.secure === true)
      await (await import('../../local-cluster/prepare-security.ts')).prepareSecurity(planned)
    const ids = planned.nodes.map(({ id }) => id)
    const advertising = await withAdvertisedPorts(planned, ids, 'any')
    const state = await withDirectoryLock(dir, async () =>
      startNodes(await withHttpPorts(advertising, ids, 'any'), ids),
    )
    try {
      // Imported here, so that the client loads while the nodes are starting.
      const { waitUntilReady } = await import('../../local-cluster/readiness.ts')
      await waitUntilReady(state, ids, ids, flags.timeout * 1000)
      return state
    } catch (error) {
      await killNodes(dir)
      if (start === maxStarts || !(await hasLostPort(state))) throw error
      await emptyFolder(dir, [])
    }
  }
}

/** Calls `use` with a new cluster, which is removed afterwards, even if this process is killed. */
export async function withTemporaryCluster<T>(
  name: string,
  flags: TemporaryClusterFlags,
  use: (state: ClusterState) => Promise<T>,
): Promise<T> {
  const dir = await mkdtemp(join(tmpdir(), `samsa-${name}-`))
  const dismissWatchdog = watchCluster(dir)
  try {
    return await use(await startTemporaryCluster(dir, flags))
  } finally {
    await killNodes(dir)
    await rm(dir, removal)
    dismissWatchdog()
  }
}

/** Reads the file of `--topics`, and returns a function that creates its topics and returns an exit code. */
export async function topicCreator(
  file: string | undefined,
  timeout: number,
): Promise<(state: ClusterState) => Promise<number>> {
  if (file === undefined) return () => Promise.resolve(exit.ok)
  const apply = await (await import('../topic/apply.ts')).prepareTopics(file)
  return ({ dir }) => apply(dir, timeout)
}

function emptyCluster(
  dir: string,
  { nodes = 1, controllers, set = [], secure, host, advertise }: TemporaryClusterFlags,
): Promise<ClusterState> {
  return newCluster(dir, {
    dir,
    nodes,
    host,
    advertise,
    port: 0,
    set: [...testSettings, ...set],
    ...(controllers !== undefined && { controllers }),
    ...(secure && { secure }),
  })
}

async function copyOfSaved(name: string, dir: string, flags: TemporaryClusterFlags): Promise<ClusterState> {
  const { copySaved } = await import('../save/copy-cluster.ts')
  const copy = await copySaved(name, dir)
  if ((flags.nodes ?? copy.nodes.length) !== copy.nodes.length)
    throw usageFailure(`"${name}" has ${copy.nodes.length} nodes, not ${flags.nodes}.`, 'Omit --nodes.')
  if (flags.secure === true && copy.secure !== true)
    throw usageFailure(`"${name}" was created without --secure.`, 'Omit --secure.')
  const settings = [settingsOf({ dir, set: testSettings }), copy.settings, settingsOf({ dir, ...flags })].flat()
  const [host, advertise] = [flags.host ?? copy.host, advertisedName(flags.advertise, copy.advertise)]
  return separateOn(await onOtherPorts(dir, copy.nodes, 0), { ...copy, settings, host, advertise })
}

/** Whether another process is using a port of these stopped nodes. */
async function hasLostPort({ nodes }: ClusterState): Promise<boolean> {
  const ports = portsOf(nodes)
  return (await Promise.all(ports.map((port) => tryListen(port)))).some((result) => typeof result === 'string')
}

/** Kills all nodes, including any that the command added or restarted. Their data is no longer needed. */
export async function killNodes(dir: string): Promise<ClusterState | undefined> {
  const state = await readState(dir)
  await Promise.all((state?.nodes ?? []).map((node) => killNode(dir, node)))
  return state
}

/** Options for `rm`. It retries because a node that was just killed may still be writing. */
export const removal = { recursive: true, force: true, maxRetries: 5 }

/** Removes everything from a directory except the paths in `kept`. */
export async function emptyFolder(dir: string, kept: readonly string[]): Promise<void> {
  const paths = (await readdir(dir)).map((name) => join(dir, name))
  await Promise.all(paths.filter((path) => !kept.includes(path)).map((path) => rm(path, removal)))
}
