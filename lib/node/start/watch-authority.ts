/** Connects a broker's authority to its lease, its leaders and its clients. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { NodeBroker } from '../broker/broker.ts'
import { AuthorityWatch } from '../broker/leadership/authority.ts'
import { pingBroker } from '../broker/leadership/follower-polls.ts'
import type { AskNode } from '../broker/transactions/transaction-coordinator-service.ts'
import { replacedLeaders } from '../metadata/replaced-leaders.ts'
import type { Dispatcher } from '../server/network/dispatch.ts'
import type { BrokerContext } from './context.ts'
import type { BrokerRegistration, ContactListener } from './membership/broker-registration.ts'
import { ClientRedirects } from './membership/client-redirects.ts'

/** The time in which waiting requests can fail with an error, which is more specific than a disconnect. */
const disconnectDelayMs: Millis = 100

/** Creates the watch, which is idle while the broker's heartbeats succeed. */
export function watchAuthority(context: BrokerContext, session: BrokerRegistration, askNode: AskNode): AuthorityWatch {
  const { config, settings, quorum, peers, runningClock, shutdown } = context
  const authority = new AuthorityWatch({
    nodeId: settings.nodeId,
    sessionTimeoutMs: config['broker.session.timeout.ms'],
    clock: runningClock,
    session,
    image: () => quorum.image,
    isConnected: (nodeId) => peers.isConnected(nodeId),
    ping: (nodeId, timeoutMs) => pingBroker(askNode, nodeId, timeoutMs, undefined),
  })
  shutdown.push(() => authority.close())
  return authority
}

/** Returns the listener that passes the state of the lease to the watch and to the leaders. */
export function contactListener({ leadership }: NodeBroker, authority: AuthorityWatch): ContactListener {
  return {
    contactChanged(isLost) {
      authority.check()
      leadership.contactChanged(isLost)
    },
    heartbeatOverdue() {
      authority.heartbeatOverdue()
      leadership.heartbeatOverdue()
    },
    controllerResponded: (endOffset) => authority.controllerResponded(endOffset),
  }
}

/** Calls `listener` once the broker has applied a change that took leaderships from the given brokers. */
export function onLeadersReplaced(
  { quorum, shutdown }: BrokerContext,
  listener: (ids: ReadonlySet<NodeId>) => void,
): void {
  let before = quorum.image
  const unsubscribe = quorum.subscribe((delta, image) => {
    const replaced = replacedLeaders(before, image, delta)
    before = image
    if (replaced.size > 0) void quorum.whenApplied(image.endOffset).then(() => listener(replaced))
  })
  shutdown.push(unsubscribe)
}

/** Sends clients to other brokers whenever this broker may have been replaced. */
export function redirectClients(context: BrokerContext, { leadership }: NodeBroker, dispatcher: Dispatcher): void {
  const { settings, listeners, clock, logger } = context
  const { authority, health } = context.view.parts
  const redirects = new ClientRedirects({
    logger,
    countLeaders: () => leadership.countLeaders(),
    serve: (scope) => {
      dispatcher.limit =
        scope === 'cluster' ? undefined : { scope, since: dispatcher.limit?.since ?? clock.monotonic() }
    },
    disconnectOutside: (scope) =>
      void clock.after(disconnectDelayMs, () => {
        if (dispatcher.limit !== undefined) listeners.disconnectOutside(scope)
      }),
  })
  if (authority !== undefined) authority.onCheck = (current) => redirects.update(current)
  // Requests that wait for a slow disk cannot be cancelled, and would hold back all later responses.
  onLeadersReplaced(context, (replaced) => {
    if (replaced.has(settings.nodeId) && health?.report.own.disk.standing === 'slow')
      listeners.disconnectOutside('node')
  })
}
