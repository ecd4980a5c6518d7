/** Creates a client for the cluster that a command targets, and adds likely causes to failures. */
import type { Address } from '../../../common/address.ts'
import type { ErrorName } from '../../../common/errors.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import { fullDisks } from '../../../client/admin/log-dirs.ts'
import { parseBootstrap } from '../../../client/bootstrap.ts'
import { Cluster } from '../../../client/cluster.ts'
import { ResponseError, ClientError, isTransient } from '../../../client/errors.ts'
import { withUser } from '../../../client/acl-denials.ts'
import { activeFaults, upToDateFirst } from '../../local-cluster/active-faults.ts'
import type { ClientFlags } from './base-command.ts'
import {
  exit,
  Failure,
  failureOf,
  type MissingName,
  similarName,
  startAdvice,
  usageFailure,
} from '../../common/failure.ts'
import { sayFailure, reportFailure } from './output.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { bootstrapText, type ClusterState } from '../../local-cluster/cluster-state.ts'
import { queryFullDisks, hasDiskFullFault } from '../../local-cluster/full-disks.ts'
import { runningBrokers } from '../../local-cluster/node-targets.ts'
import { describeDownNode, downNodes } from '../../local-cluster/readiness.ts'
import type { Clock } from '../../../common/deps.ts'
import { resolveTarget, type Target, type TargetFlags } from '../target/resolve.ts'
import { cliClientId, describeClientFault, toolClientIds } from '../../../common/client-faults.ts'
import { describeFullDisks } from '../../../common/health/node-conditions.ts'

/** Timeout for querying the active faults of the nodes. */
const faultsMs = 300

/** How long a command waits for a broker before it prints the reason for the delay. */
const warnAfterMs = 1000

/** The minimum timeout left for the command itself after it has waited for the cluster to start. */
const minWorkMs = 2000

/** Timeout for best-effort requests, such as those for suggestions. */
const quickMs = 1000

/** Errors that a full disk can cause, since its replicas leave the ISR. */
const fullDiskErrors: readonly ErrorName[] = [
  'KAFKA_STORAGE_ERROR',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
]

/**
 * Returns the selected cluster with the addresses to try. For a local cluster, only running nodes are listed, because a
 * paused node accepts connections but never responds. Nodes that are isolated by a fault come last.
 */
export async function bootstrapOf(flags: TargetFlags): Promise<Target> {
  const target = await resolveTarget(flags)
  const { state } = target
  if (state === undefined) return target
  const running = await runningBrokers(state)
  const faults =
    running.length > 1 ? await activeFaults({ ...state, nodes: running }, faultsMs) : new Map<number, never>()
  // Stopped nodes are omitted, because another cluster may be using their ports by now.
  const paused = (await downNodes(state)).filter((node) => node.state === 'paused').map(({ id }) => id)
  return {
    ...target,
    addresses:
      bootstrapText(upToDateFirst(running, faults)) ||
      bootstrapText(state.nodes.filter(({ id }) => paused.includes(id))),
  }
}

/** Parses comma-separated broker addresses. Throws Failure. */
export function parseAddresses(text: string): readonly Address[] {
  const parsed = parseBootstrap(text)
  if (typeof parsed === 'string') throw usageFailure(parsed)
  return parsed
}

/** Like `withCluster`, for a command that diagnoses the cluster. Injected client faults do not affect its requests. */
export function withDiagnosedCluster<T>(
  flags: ClientFlags,
  work: (cluster: Cluster, timeoutMs: number) => Promise<T>,
): Promise<T> {
  return withCluster(flags, work, undefined, toolClientIds.control)
}

/** Runs `work` with a client, and closes it. `clock` replaces the client's clock. Throws Failure. */
export async function withCluster<T>(
  flags: ClientFlags,
  work: (cluster: Cluster, timeoutMs: number) => Promise<T>,
  clock?: Clock,
  clientId: string = cliClientId,
): Promise<T> {
  const { addresses, origin, state, credentials } = await bootstrapOf(flags)
  if (state !== undefined && addresses === '')
    throw await withLikelyCause(
      new Failure(exit.unreachable, `no broker of the cluster in ${flags.dir} is running.`),
      flags,
    )
  // Request timeouts must be whole milliseconds.
  const timeoutMs = Math.ceil(flags.timeout * 1000)
  const options = {
    bootstrap: parseAddresses(addresses),
    clientId,
    connectTimeoutMs: Math.min(10_000, timeoutMs),
    requestTimeoutMs: Math.max(1000, timeoutMs),
  }
  const deps = await credentials()
  const cluster = new Cluster(options, { ...deps, clock: clock ?? deps.clock })
  try {
    return await work(cluster, flags.isPolling === true ? timeoutMs : await untilConnected(cluster, timeoutMs))
  } catch (error) {
    const failure = failureOf(error)
    const isRefused = error instanceof ClientError && error.kind === 'connect'
    const advice = isRefused ? `The address is ${origin}.\n${failure.advice}` : failure.advice
    throw await withLikelyCause(failure.with({ advice }), flags)
  } finally {
    cluster.close()
  }
}

/** Waits for a broker, since the cluster may be starting. Returns the remaining time. Throws ClientError. */
async function untilConnected(cluster: Cluster, timeoutMs: number): Promise<number> {
  const startedAt = performance.now()
  const elapsedMs = (): number => performance.now() - startedAt
  let hasWarned = false
  await cluster.retry(
    timeoutMs,
    () => cluster.anyBroker(),
    (error) => {
      if (!isTransient(error)) return false
      if (!hasWarned && elapsedMs() >= warnAfterMs) {
        const failure = failureOf(error)
        const reasons = failure.advice?.split('\n').filter((line) => line !== startAdvice) ?? []
        const advice = [...reasons, `Retrying for up to ${timeoutMs / 1000} s (--timeout).`].join('\n')
        sayFailure(failure.with({ advice }))
        hasWarned = true
      }
      return true
    },
  )
  return Math.max(timeoutMs - Math.floor(elapsedMs()), Math.min(timeoutMs, minWorkMs))
}

/** Runs a best-effort request. Returns undefined if it fails or the cluster does not respond quickly. */
export async function tryRequest<T>(
  flags: TargetFlags,
  request: (cluster: Cluster, timeoutMs: number) => Promise<T>,
): Promise<T | undefined> {
  let cluster: Cluster | undefined
  try {
    const { addresses, credentials } = await bootstrapOf(flags)
    const times = { connectTimeoutMs: quickMs, requestTimeoutMs: quickMs }
    cluster = new Cluster(
      { bootstrap: parseAddresses(addresses), clientId: cliClientId, ...times },
      await credentials(),
    )
    return await request(cluster, quickMs)
  } catch {
    return undefined
  } finally {
    cluster?.close()
  }
}

/**
 * Adds the likely cause to a failure: a misspelled name, a full disk, or nodes of the cluster in `--dir` that are down.
 */
export async function withLikelyCause(failure: Failure, flags: TargetFlags): Promise<Failure> {
  const { exitCode, advice, cause, missing, message } = failure
  if (exitCode === exit.denied) {
    const { credentials } = await resolveTarget(flags)
    const user = (await credentials()).login?.user
    return user === undefined
      ? failure
      : failure.with({ message: withUser(message, user), advice: withUser(advice ?? '', user) || undefined })
  }
  if (missing !== undefined) {
    const names = await tryRequest(flags, (cluster, timeoutMs) => namesOf(missing, cluster, timeoutMs))
    return failure.with({ advice: similarName(missing.name, names ?? []) ?? advice })
  }
  if (exitCode !== exit.unreachable && !(cause instanceof ResponseError && fullDiskErrors.includes(cause.error)))
    return failure
  const { state } = await resolveTarget(flags)
  const [down, full, injected] = await Promise.all([
    state === undefined ? [] : downNodes(state),
    nodesWithFullDisk(flags),
    state === undefined ? [] : clientFaultLines(state),
  ])
  const causes = [
    describeFullDisks(
      full,
      down.map(({ id }) => id),
    ) ?? [],
    ...down.map((node) => describeDownNode(node, flags.dir)),
    ...injected,
  ].flat()
  if (causes.length === 0) return failure
  const others = advice?.split('\n').filter((line) => line !== startAdvice) ?? []
  return failure.with({ advice: [...others, ...causes].join('\n') })
}

/** Describes the client faults of a local cluster, which may also have affected this command. */
async function clientFaultLines(state: ClusterState): Promise<readonly string[]> {
  const faults = [...(await activeFaults(state, quickMs)).values()].flat().filter((fault) => fault.kind === 'client')
  return [...new Set(faults.map(describeClientFault))].map(
    (fault) => `A client fault is active: ${fault}. "samsa chaos heal${dirFlag(state.dir)}" removes it.`,
  )
}

async function namesOf({ kind }: MissingName, cluster: Cluster, timeoutMs: number): Promise<readonly string[]> {
  return kind === 'topic'
    ? (await cluster.metadata(null)).topics.map(({ name }) => name)
    : (await listGroups(cluster, timeoutMs)).map(({ groupId }) => groupId)
}

/** Returns the nodes whose disk is full, ignoring faults injected by `samsa chaos`. Unresponsive nodes are skipped. */
export async function nodesWithFullDisk(flags: TargetFlags): Promise<readonly number[]> {
  const { state } = await resolveTarget(flags)
  if (state === undefined) return (await tryRequest(flags, fullDisks)) ?? []
  const [disks, faults] = await Promise.all([queryFullDisks(state.nodes, quickMs), activeFaults(state, quickMs)])
  return [...disks].flatMap(([id, isFull]) => (isFull && !hasDiskFullFault(faults.get(id)) ? [id] : []))
}

/** Prints the failures of a command that operates on several items, and returns the exit code of the first failure. */
export async function reportFailures(failures: readonly Failure[], flags: ClientFlags): Promise<number> {
  for (const failure of failures) reportFailure(await withLikelyCause(failure, flags), flags)
  return failures[0]?.exitCode ?? exit.ok
}
