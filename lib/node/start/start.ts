/**
 * Starts a node in phases. Each phase pushes its cleanup onto the shutdown stack. The ports are bound first, because
 * the broker registers them, and early connections wait until the node is ready.
 */
import { existsSync } from 'node:fs'
import { epochIdOf } from '../../common/epoch-ids.ts'
import { resolve } from 'node:path'
import { formatAddress } from '../../common/address.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { openQuorum } from '../quorum/open.ts'
import type { Quorum } from '../quorum/types.ts'
import { UnknownFormatError } from '../quorum/record-codec.ts'
import type { PeerDeps } from '../rpc/deps.ts'
import { peerListenerName } from '../server/apis/shared/configs.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import { openStore } from '../../../storage/open.ts'
import { StorageError, type Store } from '../../../storage/types.ts'
import { bindListeners } from './listeners/client-listeners.ts'
import {
  checkNewNode,
  reportConfig,
  reportOpenListeners,
  reportOverriddenMinIsr,
  reportStoredConfigs,
} from './config-warnings.ts'
import type { BrokerContext, NodeContext, NodeStorage } from './context.ts'
import { followLogLevel } from './diagnostics/dynamic-log-level.ts'
import { NodeReports } from './diagnostics/node-reports.ts'
import { beginRun } from './disk/directory-check.ts'
import { contactVoters } from './disk/voter-contact.ts'
import { NodeFaults, skewedClock } from './faults.ts'
import { originOf } from '../membership/cluster-bootstrap.ts'
import { respondToKafkaClient } from './listeners/controller-clients.ts'
import { bindHttp } from './listeners/http-listener.ts'
import { establishIdentity, isFormatted } from '../membership/identity.ts'
import { handOverDuringMaintenance } from '../membership/maintenance-handover.ts'
import { callVotersWhileLeaderless } from '../membership/voter-calls.ts'
import { peerTransport, tlsListeners } from '../security/listener-security.ts'
import { protectData } from '../security/private-data.ts'
import { watchForLeaks } from './leak-check.ts'
import { LocalNodeView } from './local-node.ts'
import { bindPeers } from './listeners/peer-listener.ts'
import { PeerRouter } from './listeners/peer-router.ts'
import { RelayedRequests } from '../relay/relayed-requests.ts'
import { systemClock, systemRandom } from '../../common/system-deps.ts'
import { quorumSettings } from './settings.ts'
import { awaitQuorum } from '../membership/quorum-wait.ts'
import { ShutdownStack } from './shutdown-stack.ts'
import { openPartitions, registerBroker, serveClients } from './start-broker.ts'
import { systemRefusal } from './process/system-refusal.ts'
import { duplicateNode, StartError, stoppedEarly } from '../../common/start-error.ts'
import type { NodeOptions, RunningNode } from './types.ts'
import { upgradeStoreWhenFinalized } from './disk/store-upgrade.ts'
import { stayOut } from './disk/stay-out.ts'
import { RunningClock } from '../../io/running-clock.ts'
import { Turns } from '../../io/turns.ts'
import { LongTurns } from './process/long-turns.ts'
import { watchProcessUsage } from './process/process-usage.ts'
import { nodeBudget } from './budget.ts'
import { loadSendfile } from '../../platform/sendfile.ts'
import { readSavedPeriods } from './disk/saved-periods.ts'

/** How long a stopping active controller waits for its successor. */
const resignMs: Millis = 1000

/**
 * Starts a node. Resolves once it has joined its cluster and, if it is a broker, is serving clients. On failure it
 * leaves nothing running and rejects, with a StartError if an operator can fix the problem. If a fork keeps the node
 * from joining, the promise stays pending until `options.stop` aborts the startup.
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const shutdown = new ShutdownStack(options.clock ?? systemClock, options.logger)
  const ports = new ShutdownStack(options.clock ?? systemClock, options.logger)
  const { dataDir } = quorumSettings(options.config)
  try {
    const savedPeriods = (options.storage ?? 'disk') === 'disk' ? await readSavedPeriods(dataDir) : options.savedPeriods
    const context = await bindPorts({ ...options, savedPeriods }, shutdown, ports)
    const aborted = rejectOnAbort(options.stop)
    return await Promise.race([runPhases(context), aborted]).catch((error: unknown) => {
      if (context.view.parts.fork === undefined) throw error
      return aborted
    })
  } catch (error) {
    await shutdown.run()
    await ports.run()
    throw startError(error, dataDir)
  }
}

async function runPhases(context: NodeContext): Promise<RunningNode> {
  const { clock, logger, listeners, shutdown } = context
  const timed = async <T>(phase: string, result: Promise<T>): Promise<T> => {
    const startedAt = clock.monotonic()
    await result
    logger.debug({ phase, durationMs: Math.round(clock.monotonic() - startedAt) }, 'start phase finished')
    if (shutdown.hasBegun) throw stoppedEarly()
    return result
  }
  const storage = await timed('openStorage', openStorage(context))
  const membership = await timed('joinQuorum', joinQuorum(context, storage))
  context.view.add({ store: storage.store, quorum: membership.quorum })
  storage.store.startDrain((topicId) => membership.quorum.image.topicsById.get(topicId)?.name)
  upgradeStoreWhenFinalized(storage.store, membership.quorum, context)
  if (listeners !== undefined) {
    const broker = { ...context, ...storage, ...membership, listeners }
    const registration = await timed('registerBroker', registerBroker(broker))
    const partitions = await timed('openPartitions', openPartitions(broker, registration))
    await timed('serveClients', serveClients(broker, registration, partitions))
    context.view.add({ broker: partitions, isServing: true })
    context.shutdown.push(() => context.view.add({ isServing: false }))
  }
  return runningNode(context, storage, membership.quorum)
}

async function bindPorts(options: NodeOptions, shutdown: ShutdownStack, ports: ShutdownStack): Promise<NodeContext> {
  const { config, logger, random = systemRandom } = options
  const settings = quorumSettings(config)
  const { clock: ownClock = systemClock } = options
  const faults = config['chaos.enabled'] ? new NodeFaults(random, ownClock) : undefined
  if (options.ownsProcess === true) faults?.allowBlocking()
  ports.push(() => faults?.heal('all'))
  const clock = faults === undefined ? ownClock : skewedClock(ownClock, faults)
  const { runningClock, turns } = watchEventLoop(options, clock, ports)
  const budget = nodeBudget(options, runningClock)
  ports.push(watchForLeaks(budget.pools))
  const listeners = settings.isBroker
    ? await bindListeners(config, { clock, random, logger, turns }, budget)
    : undefined
  ports.push(() => listeners?.cut())
  const view = new LocalNodeView(options, clock)
  const peerDeps: PeerDeps = {
    clock: runningClock,
    random,
    logger,
    respondToNonPeer: (frame) => view.parts.replica && respondToKafkaClient(frame, view.parts.replica),
    serveDelegated: listeners?.serveDelegated,
    transport: settings.peerListener && peerTransport(config, settings.peerListener.name, clock, logger),
    ...(faults === undefined ? {} : { faults }),
  }
  const peers = await bindPeers(config, peerDeps, options.limits?.peers)
  ports.push(() => peers.stop())
  view.add({ budget, endpoints: listeners?.endpoints ?? [] })
  const httpDeps = { clock, random, logger, turns, budget, peers, listeners }
  const http = await bindHttp(config, view, httpDeps)
  ports.push(() => http?.stop())
  await watchCertificates(config, view, shutdown, { clock, logger })
  const registry = await bindHttp(config, view, httpDeps, 'samsa.schema.registry.listener')
  shutdown.push(() => registry?.stop())
  let hasFailed = false
  const fail = (error: Error): void => {
    if (hasFailed) return
    hasFailed = true
    logger.fatal({ err: error }, 'node failed')
    listeners?.cut()
    peers.cut()
    options.onFailure(error)
  }
  return {
    ...options,
    settings,
    clock,
    runningClock,
    turns,
    budget,
    random,
    incarnationId: random.uuid(),
    listeners,
    peers,
    view,
    http: http?.endpoint,
    faults,
    shutdown,
    ports,
    fail,
  }
}

function watchEventLoop(
  { config, limits, logger, ownsProcess = false }: NodeOptions,
  clock: Clock,
  ports: ShutdownStack,
): Pick<NodeContext, 'runningClock' | 'turns'> {
  const missedHeartbeatsMs = config['broker.session.timeout.ms'] - config['broker.heartbeat.interval.ms']
  const runningClock = new RunningClock(
    clock,
    Math.min(config['controller.quorum.fetch.timeout.ms'], missedHeartbeatsMs),
  )
  const turns = new Turns(clock, limits?.turnBudgetMs)
  const longTurns = ownsProcess ? new LongTurns({ clock, turns, usage: watchProcessUsage(), logger }) : undefined
  turns.onWork = (at) => runningClock.working(at)
  runningClock.onTick = (delayMs) => longTurns?.check(delayMs)
  ports.push(() => [runningClock, longTurns].forEach((part) => part?.close()))
  return { runningClock, turns }
}

async function watchCertificates(
  config: BrokerConfig,
  view: LocalNodeView,
  shutdown: ShutdownStack,
  { clock, logger }: Pick<NodeContext, 'clock' | 'logger'>,
): Promise<void> {
  const listeners = tlsListeners(config)
  if (listeners.length === 0) return
  const { CertificateExpiry } = await import('../security/certificate-expiry.ts')
  const certificates = new CertificateExpiry(config, listeners, clock, logger)
  shutdown.push(() => certificates.stop())
  view.add({ certificates })
}

async function openStorage(context: NodeContext): Promise<NodeStorage> {
  const { config, settings, peers, clock, random, logger, shutdown, initialVoters = [] } = context
  // Check before opening the store, so that a rejected startup does not leave a directory behind.
  if (!existsSync(settings.dataDir)) checkNewNode(config)
  const store = await shutdown.opening(openNodeStore(context), (opened) => opened.close())
  const isNew = !isFormatted(store)
  if (isNew) checkNewNode(config)
  if ((context.storage ?? 'disk') === 'disk') await protectData(config, isNew ? 'new' : 'existing', logger)
  reportConfig(config, logger)
  reportOpenListeners(config, logger)
  const clusterId = context.clusterId ?? config['cluster.id'] ?? undefined
  const hasFixedPort = (settings.peerListener?.port ?? 0) !== 0
  let isStopped = false
  shutdown.push(() => void (isStopped = true))
  const identity = await establishIdentity(
    store,
    { ...settings, clusterId, address: addressOf(peers), initialVoters, hasFixedPort },
    {
      clock,
      random,
      logger,
      introduce: (own) => peers.introduce(own),
      ask: (address) => peers.askIntroduction(address),
      callingClusters: () => peers.callingClusters(),
      isStopped: () => isStopped,
    },
  )
  peers.introduce(() => ({
    ...identity,
    isFormatted: true,
    voters: identity.initialVoters,
    isBrokerOnly: !settings.isController,
  }))
  // With --initial-voters, the directory ids are the same at every bootstrap, so they cannot serve as the origin.
  const origin = isNew && initialVoters.length === 0 ? originOf(identity) : undefined
  const directoryCheck = await beginRun(
    { ...settings, identity, incarnationId: context.incarnationId, origin },
    { store, logger, fail: context.fail, staysOut: () => context.view.parts.fork !== undefined },
  )
  return { store, identity, directoryCheck }
}

async function openNodeStore(context: NodeContext): Promise<Store> {
  const { config, settings, clock, runningClock, logger, fail, faults, storage = 'disk' } = context
  if (typeof storage === 'object' && !(storage instanceof MemoryDisk)) return storage
  // Load the codecs first: if the address space is limited, zstd needs it more than the store's optional CRC
  // acceleration does. An error is ignored here, because the broker reports it when it starts.
  if (storage === 'disk' && config['process.roles'].includes('broker')) await loadCodecs().catch(() => undefined)
  const usesZeroCopy = config['samsa.zero.copy.enable']
  const obstacle = usesZeroCopy ? loadSendfile() : undefined
  if (obstacle !== undefined) logger.warn({ reason: obstacle }, 'zero-copy reads are enabled, but not available')
  return openStore({
    clock: runningClock,
    realClock: clock,
    turns: context.turns,
    logger,
    onFailure: fail,
    // Write no segment files until the metadata is loaded, because their folders are named after the topics.
    defersDrain: true,
    format: 3,
    ...context.limits?.store,
    limits: {
      erasureMs: config['samsa.erasure.deadline.ms'],
      maxCopyBytes: context.budget.shares.drain,
      ...context.limits?.store?.limits,
    },
    tailCacheBytes: context.budget.shares.tail_cache,
    allowsBlocking: config['samsa.blocking.writes.enable'],
    usesZeroCopy,
    flushesBeforeAck: config['log.flush.before.ack'],
    ...(faults === undefined ? {} : { faults }),
    ...(storage === 'disk'
      ? { directory: settings.dataDir, reserveBytes: config['samsa.disk.reserve.bytes'] }
      : { directory: undefined, ...(storage === 'memory' ? {} : storage) }),
  })
}

/** Resolves once the active controller is known and its committed metadata is replayed here. */
async function joinQuorum(
  context: NodeContext,
  { store, identity, directoryCheck }: NodeStorage,
): Promise<Pick<BrokerContext, 'quorum' | 'peerRouter' | 'reports'>> {
  const { config, settings, peers, clock, random, logger, fail, shutdown, incarnationId } = context
  const { nodeId, isController, bootstrap } = settings
  const { clusterId, directoryId } = identity
  const opening = openQuorum(
    {
      self: { id: nodeId, directoryId, address: addressOf(peers) },
      isController,
      clusterId,
      incarnationId,
      epochId: epochIdOf(incarnationId),
      savedPeriods: context.savedPeriods,
      initialVoters: identity.initialVoters,
      bootstrap,
      config,
      times: context.limits?.quorum ?? {},
    },
    {
      store: store.metadata,
      peers,
      clock: context.runningClock,
      turns: context.turns,
      random,
      logger,
      isDiskFull: () => store.logs.state === 'full',
      onFailure: fail,
      onFork: (proof, leader) =>
        leader === undefined ? directoryCheck.forked(proof) : stayOut(context, proof, leader),
      askIntroduction: (address, timeoutMs) => peers.askIntroduction(address, timeoutMs),
      votingHistory: directoryCheck,
    },
  )
  const quorum = await shutdown.opening(opening, (opened) => opened.close())
  context.view.add({ replica: { clusterId, listener: peerListenerName(config), quorum } })
  const ownReport = async () => (await import('./diagnostics/node-report.ts')).nodeReport(context, quorum)
  const reports = new NodeReports(settings, { quorum, peers, ownReport })
  const relayed = new RelayedRequests({ nodeId, quorum, peers, turns: context.turns })
  const peerRouter = new PeerRouter(quorum.handlers, () => reports.of(nodeId), relayed)
  directoryCheck.watch(quorum)
  context.view.add({ directoryCheck })
  const local = { nodeId, directoryId, incarnationId, clusterId, release: 'samsa', historyCheck: directoryCheck }
  const rejected = new Promise<never>((_, reject) =>
    peers.serve({ ...local, onDuplicate: (reason) => reject(duplicateNode(nodeId, reason)) }, peerRouter),
  )
  if (isController) contactVoters(nodeId, quorum, peers)
  shutdown.push(callVotersWhileLeaderless(quorum, peers, clock))
  // A node that has joined the cluster keeps running, even if another process later connects with its id.
  await Promise.race([awaitQuorum(quorum, bootstrap, clock, logger, () => directoryCheck.advice), rejected])
  directoryCheck.joined()
  shutdown.pushHandover(() => quorum.resign(resignMs))
  if (isController) shutdown.push(handOverDuringMaintenance(nodeId, { quorum, clock, logger }))
  followLogLevel(context, quorum)
  return { quorum, peerRouter, reports }
}

function runningNode(context: NodeContext, { identity: { clusterId } }: NodeStorage, quorum: Quorum): RunningNode {
  const { config, settings, listeners, peers, faults, logger, shutdown, ports } = context
  const [endpoint] = listeners?.endpoints ?? []
  const node = {
    nodeId: settings.nodeId,
    clusterId,
    roles: config['process.roles'],
    client: endpoint && { host: endpoint.host, port: endpoint.port },
    peer: peers.address,
    http: context.http && { host: context.http.host, port: context.http.port },
    dataDir: resolve(settings.dataDir),
  }
  // In a new cluster, a broker is certain to have the initial configs only after it has registered.
  reportStoredConfigs(quorum.image, settings.nodeId, logger)
  reportOverriddenMinIsr(config, quorum.image, logger)
  const { client, ...fields } = node
  logger.info({ ...fields, ...client, memoryBytes: context.budget.totalBytes }, 'node is ready')
  const kill = (): Promise<void> => {
    listeners?.cut()
    peers.cut()
    return shutdown.kill().then(() => ports.run())
  }
  return { ...node, budget: context.budget, quorum, faults, stop: () => shutdown.run().then(() => ports.run()), kill }
}

/** Returns the peer address as host:port, or an empty string without a peer listener. */
function addressOf({ address }: NodeContext['peers']): string {
  return address === undefined ? '' : formatAddress(address)
}

function rejectOnAbort(stop: AbortSignal | undefined): Promise<never> {
  return new Promise((_, reject) => {
    const abort = (): void => reject(stoppedEarly())
    if (stop?.aborted === true) abort()
    else stop?.addEventListener('abort', abort, { once: true })
  })
}

/** Converts an error to a StartError if an operator can act on it. An unexpected error is returned with its stack. */
function startError(error: unknown, dataDir: string): Error {
  if (error instanceof StartError) return error
  if (error instanceof StorageError && error.kind === 'full')
    return new StartError(
      `${error.message}.\n  Free some space and start the node again; the other nodes keep running.`,
      { cause: error },
    )
  const explanation = systemRefusal(error, dataDir)
  if (explanation !== undefined)
    return new StartError(`${explanation.message}\n  ${explanation.advice}`, { cause: error })
  if (error instanceof StorageError || error instanceof UnknownFormatError)
    return new StartError(error.message, { cause: error })
  return error instanceof Error ? error : new Error(String(error))
}
