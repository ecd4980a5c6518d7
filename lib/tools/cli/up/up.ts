/** `samsa up`: creates, extends or restarts a cluster in the background. */
import { readFile } from 'node:fs/promises'
import type { UpFlags } from './flags.ts'
import { withHttpPorts } from '../../local-cluster/node-ports.ts'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { dirFlag, securityPath, statePath } from '../../local-cluster/cluster-files.ts'
import {
  type ClusterState,
  toClusterEntry,
  type NodeState,
  readState,
  withNodes,
  isBlank,
  requireNode,
} from '../../local-cluster/cluster-state.ts'
import { changedCluster, rejectCopyOverCluster } from './changed-cluster.ts'
import { separateIfCopied } from './copied-cluster.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { closeGate, openGate, remainingGateMs } from '../../local-cluster/declaration-gate.ts'
import { folderIdentity } from '../../local-cluster/folder-identity.ts'
import { writeGitignore } from '../../local-cluster/gitignore.ts'
import { checkAddresses, withAdvertisedPorts } from '../../local-cluster/advertised-listeners.ts'
import { startNodes, withReadiness } from '../../local-cluster/launch.ts'
import { updateState, withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { newCluster } from './new-cluster.ts'
import { onOtherPorts } from '../../local-cluster/node-ports.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { advertisedAddresses, rejectReservedKeys, validateConfigs } from '../../local-cluster/node-config.ts'
import { duration } from '../../../common/quantities.ts'
import { printJson, say } from '../shared/output.ts'
import { defaultPort, findFreePorts, tryListen } from '../../local-cluster/port-search.ts'
import { findProcesses, waitForKilledNodes } from '../../local-cluster/processes.ts'
import { killNodesOfDeletedFolder, rejectOrphans } from '../../local-cluster/orphans.ts'
import { exitWithSignal } from '../../../platform/signals.ts'
import { printInterrupted, printNextSteps, showCluster } from './format.ts'
import { discardFailedSettings, type Start } from './failed-settings.ts'
import { reportParentCluster, reportRunningNodes, reportOtherTarget, reportUnboundAddress } from './surroundings.ts'
import { flushPath } from '../../../platform/durable-files.ts'
import { rememberLocalCluster } from '../target/local-folders.ts'
import { lastWriteOf } from '../../local-cluster/saved-periods.ts'
import type { Timestamp } from '../../../common/ids.ts'

/** Starts the nodes that are not running, waits until all are ready, and shows the cluster. */
export async function up(flags: UpFlags): Promise<number> {
  if (flags.controllers !== undefined && flags.controllers % 2 === 0) {
    throw usageFailure(
      `${flags.controllers} controllers tolerate no more failures than ${flags.controllers - 1}.`,
      'Use an odd number: 1, 3 or 5.',
    )
  }
  if (flags.logs === true && flags.foreground !== true) throw usageFailure('--logs needs --foreground.')
  if (flags.only !== undefined && (flags.foreground !== true || (flags.topics ?? flags.dryRun) !== undefined))
    throw usageFailure('--only needs --foreground, and cannot be used with --topics or --dry-run.')
  rejectReservedKeys(flags.set ?? [])
  await checkAddresses(flags)
  if (flags.topics !== undefined && !flags.wait)
    throw usageFailure('--topics requires waiting until the nodes are ready.', 'Omit --no-wait.')
  const applyTopics =
    flags.topics === undefined ? undefined : await (await import('../topic/apply.ts')).prepareTopics(flags.topics)
  const dir = resolve(flags.dir)
  reportParentCluster(flags)
  if (flags.dryRun === true) {
    await (await import('./preview.ts')).previewUp(dir, flags)
    return exit.ok
  }
  const startedAt = performance.now()
  const launch = (): Promise<Launch> => withDirectoryLock(dir, () => startDownNodes(dir, flags))
  const finish = (start: Launch): Promise<number> => finishStart(start, flags, startedAt, applyTopics)
  if (flags.foreground === true) return (await import('./foreground.ts')).runInForeground(flags, launch, finish)
  onInterrupt(() => {
    printInterrupted(flags)
    exitWithSignal('SIGINT')
  })
  return finish(await launch())
}

interface Launch extends Start {
  readonly isNew: boolean
  /** The time of the last write, if all nodes of an existing cluster were down. */
  readonly lastWrite: Timestamp | undefined
}

/** Nodes check for expired records after 30 seconds, so a shorter stop is like a running cluster. */
const minStopMs = 30_000

/** Waits until the nodes are ready, applies the topics file, and shows the cluster. */
async function finishStart(
  start: Launch,
  flags: UpFlags,
  startedAt: number,
  applyTopics: ((dir: string, timeout: number) => Promise<number>) | undefined,
): Promise<number> {
  const dir = resolve(flags.dir)
  const { state, started, isNew, lastWrite } = start
  await rememberLocalCluster(dir)
  await reportRunningNodes(state, started)
  const ids = state.nodes.map(({ id }) => id)
  if (flags.wait) {
    // Imported here, so that the client loads while the nodes are starting.
    const { waitUntilReady } = await import('../../local-cluster/readiness.ts')
    const losses = isNew ? undefined : await import('./loss-warning.ts')
    const brokers = state.nodes.flatMap(({ id, port }) => (port === null ? [] : [id]))
    await waitUntilReady(state, ids, brokers, flags.timeout * 1000).catch(async (error: unknown) => {
      throw await discardFailedSettings(start, error)
    })
    if (state.nodes.some(({ wasReady }) => !wasReady))
      await updateState(dir, (now) => withNodes(now, ids, () => ({ wasReady: true })))
    await losses?.warnAboutLoss(state, started)
    if (flags.from !== undefined) await (await import('./expiry-warning.ts')).warnAboutExpiredCopy(state)
    else if (lastWrite !== undefined && Date.now() - lastWrite > minStopMs)
      await (await import('./expiry-warning.ts')).warnAboutExpiry(state, lastWrite)
  }
  const exitCode = (await applyTopics?.(flags.dir, flags.timeout)) ?? exit.ok
  // After a failure, a waiting producer would create the rejected topic with the wrong partition count.
  if (applyTopics !== undefined && exitCode === exit.ok) openGate(dir)
  const closedMs = remainingGateMs(dir)
  if (closedMs > 0)
    say(
      `Clients cannot create topics automatically for ${Math.ceil(closedMs / 1000)} s, or until "samsa up --topics" succeeds.`,
    )
  if (flags.json === true) printJson({ ...toClusterEntry(state), advertised: advertisedAddresses(state) })
  else
    await showCluster(
      state,
      flags,
      started.length === 0
        ? 'is already running'
        : flags.wait
          ? `is ready after ${duration(performance.now() - startedAt)}`
          : 'is starting',
    )
  if (isNew && flags.json !== true) printNextSteps(flags)
  reportOtherTarget(state, flags)
  reportUnboundAddress(state)
  return exitCode
}

/** Creates or updates the cluster, and starts the nodes that are not running. */
async function startDownNodes(dir: string, flags: UpFlags): Promise<Launch> {
  const previous = await readState(dir).catch(async (error: unknown) => {
    if (!isBlank(await readFile(statePath(dir), 'utf8'))) throw error
    return (await import('./rebuilt-state.ts')).rebuildState(dir)
  })
  if (previous === undefined) {
    await killNodesOfDeletedFolder(dir)
    await rejectOrphans(dir)
  }
  const stored = flags.from === undefined ? previous : await copyOfSaved(flags.from, previous, flags)
  const running = new Set((await findProcesses({ dir, nodes: stored?.nodes ?? [] })).keys())
  await waitForKilledNodes((stored?.nodes ?? []).filter(({ id }) => !running.has(id)))
  const modifiedAt = running.size === 0 ? await lastWriteOf(previous?.nodes ?? []) : undefined
  const existing = stored === undefined ? undefined : await existingCluster(stored, running, flags)
  // Copying a directory may reset the times of its files, so the last start is the only known write.
  const isCopy = modifiedAt !== undefined && existing?.clusterId !== previous?.clusterId
  const lastWrite = isCopy ? Math.max(...(previous?.nodes ?? []).map(({ startedAt }) => startedAt ?? 0)) : modifiedAt
  if (existing !== undefined && running.size === 0) rejectLostQuorum(existing, flags)
  const planned = existing === undefined ? await newCluster(dir, flags) : await changedCluster(existing, running, flags)
  for (const id of flags.only ?? []) requireNode(planned, id)
  if (flags.resetAdmin === true && existing?.secure !== true)
    throw usageFailure('--reset-admin needs a cluster that was created with "samsa up --secure".')
  if ((flags.set ?? flags.racks ?? flags.kafkaTiming) !== undefined) await validateConfigs(planned)
  if (previous === undefined) await writeGitignore(dir)
  const state = planned.secure === true ? await withCredentials(planned, running, flags) : planned
  const down = state.nodes
    .filter(({ id }) => !running.has(id) && (flags.only?.includes(id) ?? true))
    .map(({ id }) => id)
  const start = { before: existing, state, started: down, isNew: previous === undefined, lastWrite }
  if (down.length === 0) return start
  // The machine may have lost the address of an earlier --host.
  await checkAddresses(state)
  // The timeout applies once to the start of the nodes, and once to the file.
  if (
    flags.topics !== undefined &&
    running.size === 0 &&
    (start.isNew || state.nodes.every(({ wasReady }) => !wasReady))
  )
    closeGate(dir, 2 * flags.timeout * 1000)
  else if (start.isNew) openGate(dir)
  return { ...start, state: await startNodes(await withAdvertisedPorts(await withHttpPorts(state, down), down), down) }
}

/** Creates, renews or replaces the credentials of a secure cluster. */
async function withCredentials(
  state: ClusterState,
  running: ReadonlySet<number>,
  flags: UpFlags,
): Promise<ClusterState> {
  const { hasLostCredentials, prepareSecurity } = await import('../../local-cluster/prepare-security.ts')
  if (await hasLostCredentials(state.dir))
    return (await import('./rebuilt-credentials.ts')).rebuildCredentials(state, running, flags.timeout * 1000)
  await prepareSecurity(state)
  if (flags.resetAdmin === true)
    return (await import('./rebuilt-credentials.ts')).resetAdmin(state, running, flags.timeout * 1000)
  return state
}

async function copyOfSaved(name: string, previous: ClusterState | undefined, flags: UpFlags): Promise<ClusterState> {
  rejectCopyOverCluster(previous, flags)
  const copy = await (await import('../save/copy-cluster.ts')).copySaved(name, resolve(flags.dir))
  for (const { dataDir } of copy.nodes) await flushPath(dataDir)
  if (copy.secure === true) await flushPath(securityPath(copy.dir))
  return copy
}

/** Returns the cluster as it was before this start. A copy of another cluster is first made independent. */
async function existingCluster(
  stored: ClusterState,
  running: ReadonlySet<number>,
  flags: UpFlags,
): Promise<ClusterState> {
  const state = await withReadiness(
    stored,
    stored.nodes.map(({ id }) => id),
  )
  // A directory with running nodes cannot be a copy, regardless of its stored identity.
  return running.size > 0
    ? { ...state, folder: await folderIdentity(state.dir) }
    : separateIfCopied(state, () => portsForCopy(state, flags))
}

/** Assigns ports to a copy. It keeps the original's ports if they are free and --port does not override them. */
async function portsForCopy({ dir, nodes }: ClusterState, flags: UpFlags): Promise<readonly NodeState[]> {
  const all = nodes.flatMap(({ port, peerPort }) => (port === null ? [peerPort] : [port, peerPort]))
  const isFree = await Promise.all(all.map(async (port) => typeof (await tryListen(port)) === 'number'))
  const lowest = nodes.find(({ port }) => port !== null)?.port ?? defaultPort
  if (!isFree.includes(false) && (flags.port ?? lowest) === lowest) return nodes
  const first = flags.port ?? (await findFreePorts(lowest + 10, nodes.length)) ?? 0
  return onOtherPorts(dir, nodes, first)
}

/** Throws Failure if all initial voters have lost their data, because they would wait for each other forever. */
function rejectLostQuorum({ nodes }: ClusterState, flags: UpFlags): void {
  const voters = nodes.filter(({ directoryId }) => directoryId !== null)
  if (voters.some(({ dataDir }) => existsSync(dataDir)) || !voters.some(({ wasReady }) => wasReady)) return
  throw new Failure(
    exit.conflict,
    `the metadata of the cluster in ${flags.dir} is lost: the data directories of all its initial voters are missing.`,
    {
      advice: `Restore them from a backup, or delete the cluster with "samsa down --wipe${dirFlag(flags.dir)}" and create a new one.`,
    },
  )
}
