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
import { type ClusterFlags, newCluster, settingsOf } from '../up/new-cluster.ts'
import { onOtherPorts, withHttpPorts } from '../../local-cluster/node-ports.ts'
import { testSettings, validateConfigs } from '../../local-cluster/node-config.ts'
import { tryListen } from '../../local-cluster/port-search.ts'
import { advertisedName, checkAddresses, withAdvertisedPorts } from '../../local-cluster/advertised-listeners.ts'
import { portsOf } from '../../local-cluster/port-reservations.ts'
import { withRacks } from '../../local-cluster/racks.ts'
import { watchCluster } from './watchdog.ts'

/** Options of the temporary cluster. */
export interface TemporaryClusterFlags extends Omit<ClusterFlags, 'dir' | 'port'> {
  /** The name of a saved cluster. */
  readonly from?: string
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
    if ((flags.set ?? flags.racks) !== undefined) await validateConfigs(planned)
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
      if (flags.from !== undefined) await (await import('../up/expiry-warning.ts')).warnAboutExpiredCopy(state)
      return state
    } catch (error) {
      await killNodes(dir)
      if (start === maxStarts || !(await hasLostPort(state))) throw error
      await emptyFolder(dir, [])
    }
  }
}

/**
 * Calls `use` with a new cluster, which is removed afterwards, even if this process is killed. After a call of `keep`,
 * its nodes are stopped, but its directory remains.
 */
export async function withTemporaryCluster<T>(
  name: string,
  flags: TemporaryClusterFlags,
  use: (state: ClusterState, keep: () => void) => Promise<T>,
): Promise<T> {
  const dir = await mkdtemp(join(tmpdir(), `samsa-${name}-`))
  const dismissWatchdog = watchCluster(dir)
  let isKept = false
  try {
    return await use(await startTemporaryCluster(dir, flags), () => (isKept = true))
  } finally {
    await killNodes(dir)
    if (!isKept) await rm(dir, removal)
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

async function emptyCluster(dir: string, flags: TemporaryClusterFlags): Promise<ClusterState> {
  const state = await newCluster(dir, { ...flags, dir, nodes: flags.nodes ?? flags.racks?.length ?? 1, port: 0 })
  return { ...state, settings: [...settingsOf({ set: testSettings }), ...state.settings] }
}

async function copyOfSaved(name: string, dir: string, flags: TemporaryClusterFlags): Promise<ClusterState> {
  const { copySaved } = await import('../save/copy-cluster.ts')
  const copy = await copySaved(name, dir)
  if ((flags.nodes ?? copy.nodes.length) !== copy.nodes.length)
    throw usageFailure(`"${name}" has ${copy.nodes.length} nodes, not ${flags.nodes}.`, 'Omit --nodes.')
  if (flags.secure === true && copy.secure !== true)
    throw usageFailure(`"${name}" was created without --secure.`, 'Omit --secure.')
  const settings = [settingsOf({ set: testSettings }), copy.settings, settingsOf(flags)].flat()
  const [host, advertise] = [flags.host ?? copy.host, advertisedName(flags.advertise, copy.advertise)]
  return separateOn(withRacks(await onOtherPorts(dir, copy.nodes, 0), flags.racks), {
    ...copy,
    settings,
    host,
    advertise,
  })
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
