/** Connects a broker's health monitor to its event loop, its disk and its peers. */
import type { Millis } from '../../common/ids.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { HealthMonitor } from '../broker/health/health-monitor.ts'
import { pingBroker, type PingResponse } from '../broker/leadership/follower-polls.ts'
import { latenessLimits } from '../replication/lateness.ts'
import { askService } from './ask-service.ts'
import type { BrokerContext } from './context.ts'

/** Kafka's default for `replica.lag.time.max.ms`. */
const defaultLagMs = 30_000

/**
 * Whether the cluster works around slow brokers. An operator who has raised the lag limit wants leaders to wait. The
 * value decides and not its presence, because copied Kafka configs often spell out the default.
 */
export function avoidsSlowBrokers(config: BrokerConfig): boolean {
  return config['samsa.slow.broker.handling.enable'] ?? config['replica.lag.time.max.ms'] <= defaultLagMs
}

/** Creates the monitor, which collects no evidence until it is started. */
export function watchHealth(
  context: BrokerContext,
  onResponse: (response: PingResponse, sentAt: Millis) => void,
): HealthMonitor {
  const askNode = askService(context, 'leadership')
  const { config, settings, quorum, store, clock, runningClock, logger, faults, shutdown } = context
  const health = new HealthMonitor(
    {
      nodeId: settings.nodeId,
      limits: latenessLimits(config['broker.session.timeout.ms']),
      pingIntervalMs: config['broker.heartbeat.interval.ms'],
    },
    {
      clock: runningClock,
      realClock: clock,
      logger,
      image: () => quorum.image,
      isConnected: (nodeId) => quorum.peerView.peers.has(nodeId),
      isOverloaded: () =>
        context.turns.hasBacklog && Object.values(context.budget.pools).some(({ hasRoom }) => !hasRoom),
      async ping(...request) {
        const sentAt = clock.monotonic()
        const response = await pingBroker(askNode, ...request)
        if (response !== undefined) onResponse(response, sentAt)
        return response
      },
    },
  )
  runningClock.onPause = (pauseMs) => health.paused(pauseMs)
  store.logs.onPendingWrite((write, ageMs) => health.awaitsDisk(write, ageMs))
  if (faults !== undefined) faults.onHeal = () => health.forget()
  shutdown.push(() => health.close())
  return health
}
