/** Connects a broker's lease to its peers, its metadata and its clients. */
import { assert } from '../../common/assert.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import type { NodeBroker } from '../broker/broker.ts'
import { pingBroker } from '../broker/leadership/follower-polls.ts'
import type { PeerReport } from '../liveness/authority.ts'
import { type Deletion, withDeletions } from '../liveness/deletions.ts'
import { leaseTimes } from '../liveness/times.ts'
import { replacedLeaders } from '../metadata/replaced-leaders.ts'
import { noMajority } from '../quorum/no-majority.ts'
import type { Payload } from '../rpc/types.ts'
import type { Dispatcher } from '../server/network/dispatch.ts'
import { askService } from './ask-service.ts'
import type { BrokerContext } from './context.ts'
import { ClientRedirects } from '../membership/client-redirects.ts'
import { LeaseWatch } from '../membership/lease-watch.ts'
import { OffsetLookups } from '../relay/offset-lookups.ts'
import { Relay } from '../relay/relay.ts'
import { StaleRequests } from '../server/network/stale-requests.ts'
import { credentialVersion } from '../metadata/credential-version.ts'
import { confirmMetadata } from '../membership/metadata-barrier.ts'

/** The time in which waiting requests can fail with an error, which is more specific than a disconnect. */
const disconnectDelayMs: Millis = 100

/** Creates the broker's lease. */
export function watchLease(context: BrokerContext, heartbeatSoon: () => void): LeaseWatch {
  const { config, settings, quorum, clock, runningClock, logger } = context
  const { nodeId } = settings
  const askNode = askService(context, 'leadership')
  return new LeaseWatch(leaseTimes(config['broker.session.timeout.ms'], config['broker.heartbeat.interval.ms']), {
    nodeId,
    clock,
    logger,
    heartbeatSoon,
    pausedMs: () => runningClock.pausedMs,
    ping: (peer, timeoutMs) => pingBroker(askNode, peer, timeoutMs, undefined),
    majoritySilentMs() {
      const { voters = [] } = quorum.describeIfLeader() ?? {}
      const silences = voters.map(({ id, lastFetchTimestamp }) =>
        id === nodeId ? 0 : clock.now() - lastFetchTimestamp,
      )
      return silences.sort((a, b) => a - b)[Math.floor(voters.length / 2)] ?? 0
    },
    observe() {
      const { highWatermark, voters } = quorum.status()
      const { brokers } = quorum.image
      // The metadata lacks a broker that has joined during the fault. A voter that it lacks is only a controller.
      const connected = [...new Set([...brokers.keys(), ...quorum.peerView.peers.keys()])].filter(
        (id) =>
          id !== nodeId &&
          quorum.peerView.peers.has(id) &&
          (brokers.has(id) || voters.every((voter) => voter.id !== id)),
      )
      const isUnfenced = (id: NodeId): boolean => brokers.get(id)?.fenced === false
      return {
        received: Math.max(highWatermark, quorum.image.endOffset),
        applied: quorum.appliedEndOffset,
        peers: connected.filter(isUnfenced),
        fencedPeers: connected.filter((id) => !isUnfenced(id)),
        mayHaveQuorum: noMajority(voters) === undefined,
        disk: hasSlowDisk(context) ? 'slow' : 'good',
      }
    },
  })
}

function hasSlowDisk({ view }: BrokerContext): boolean {
  return view.parts.health?.report.own.disk.standing === 'slow'
}

/** Returns a function that builds this broker's response to a peer whose heartbeat is overdue. */
export function peerReports(context: BrokerContext, lease: LeaseWatch): (asking: NodeId) => PeerReport {
  const replacedEnds = new Map<NodeId, Offset>()
  onLeadersReplaced(context, (replaced, endOffset) => replaced.forEach((id) => replacedEnds.set(id, endOffset)))
  const deletions = new Map<NodeId, readonly Deletion[]>()
  const unsubscribe = context.quorum.subscribe(({ deletedTopics }, { endOffset }) => {
    const added = new Map<NodeId, Deletion[]>()
    for (const { topicId, partitions } of deletedTopics) {
      const brokers = new Set<NodeId>()
      for (const { replicas } of partitions) for (const id of replicas) brokers.add(id)
      for (const id of brokers) {
        if (!added.has(id)) added.set(id, [])
        added.get(id)?.push({ topicId, endOffset })
      }
    }
    for (const [id, ofBroker] of added) deletions.set(id, withDeletions(deletions.get(id) ?? [], ofBroker))
  })
  context.shutdown.push(unsubscribe)
  return (asking) => ({
    leasedEndOffset:
      lease.isHeartbeatOverdue || lease.confirmedAt === -Infinity ? undefined : context.quorum.image.endOffset,
    replacedEndOffset: replacedEnds.get(asking) ?? 0,
    deletions: deletions.get(asking),
  })
}

/** Calls `listener` once the broker has applied a change that took leaderships from the given brokers. */
export function onLeadersReplaced(
  { quorum, shutdown }: BrokerContext,
  listener: (ids: ReadonlySet<NodeId>, endOffset: Offset) => void,
): void {
  let before = quorum.image
  const unsubscribe = quorum.subscribe((delta, image) => {
    const replaced = replacedLeaders(before, image, delta)
    before = image
    if (replaced.size > 0) void quorum.whenApplied(image.endOffset).then(() => listener(replaced, image.endOffset))
  })
  shutdown.push(unsubscribe)
}

/** Serves the offset lookups of former leaders, and returns the function that makes this broker's own. */
export function relayLookups(
  context: BrokerContext,
  broker: NodeBroker,
  lease: LeaseWatch,
): OffsetLookups['atSuccessor'] {
  const { settings, quorum, runningClock: clock, peerRouter, view, shutdown } = context
  const { health } = view.parts
  assert(health !== undefined, 'the partitions are open before clients are served')
  const askNode = askService(context, 'relay')
  const lookups = new OffsetLookups({ nodeId: settings.nodeId, clock, quorum, broker, health, lease, askNode })
  peerRouter.relayed.lookups = lookups
  shutdown.push(() => void (peerRouter.relayed.lookups = undefined))
  return (lookup) => lookups.atSuccessor(lookup)
}

type PeerHandler = (payload: Payload) => Promise<Payload>

/** Holds the requests of other brokers to leaders and coordinators, as a connection holds a client's requests. */
export function behindGate(lease: LeaseWatch, handle: PeerHandler): PeerHandler {
  return (payload) => {
    if (!lease.holdsRequests) return handle(payload)
    return new Promise<void>((resolve) => lease.hold(resolve)).then(() => handle(payload))
  }
}

/** Holds, relays or redirects the requests of clients whenever this broker may have been replaced. */
export function redirectClients(
  context: BrokerContext,
  { leadership }: NodeBroker,
  lease: LeaseWatch,
  dispatcher: Dispatcher,
): void {
  const { settings, identity, incarnationId, quorum, peerRouter, listeners, clock, logger, shutdown } = context
  const { nodeId } = settings
  const relay = new Relay({ nodeId, directoryId: identity.directoryId, incarnationId }, askService(context, 'relay'))
  const redirects = new ClientRedirects({
    logger,
    countLeaders: () => leadership.countLeaders(),
    serve: (scope) => {
      dispatcher.limit =
        scope === 'cluster' ? undefined : { scope, since: dispatcher.limit?.since ?? clock.monotonic() }
    },
    disconnectOutside: (scope) =>
      void clock.after(disconnectDelayMs, () => {
        if (dispatcher.limit !== undefined)
          listeners.disconnectOutside(scope, lease.relay === undefined ? 'abandon' : 'finish')
      }),
  })
  dispatcher.gate = lease
  dispatcher.staleRequests = new StaleRequests({
    lease,
    hasAuthorizer: Boolean(context.config['authorizer.class.name']),
    credentialVersion: (principal) => credentialVersion(quorum.image.security, principal),
    confirmMetadata: (timeoutMs, source) => confirmMetadata(quorum, timeoutMs, source),
  })
  peerRouter.relayed.dispatcher = dispatcher
  shutdown.push(() => void (peerRouter.relayed.dispatcher = undefined))
  lease.onCheck((authority) => {
    const peer = lease.relay
    if (peer !== undefined && dispatcher.relay === undefined)
      logger.info({ peer }, 'relaying the requests about metadata to another broker')
    dispatcher.relay = peer === undefined ? undefined : relay.forClients(peer)
    if (peer !== undefined && (lease.hasWaited || authority === 'cutOff'))
      quorum.detours.sendAll(relay.forChanges(peer))
    redirects.update(authority)
  })
  // Requests that wait for a slow disk cannot be cancelled, and would hold back all later responses.
  onLeadersReplaced(context, (replaced) => {
    if (replaced.has(nodeId) && hasSlowDisk(context)) listeners.disconnectOutside('node', 'finish')
  })
}
