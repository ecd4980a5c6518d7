/** Collects the verdicts of brokers about themselves and each other. */
import type { Address } from '../../common/address.ts'
import type { Problem } from '../../common/health/problem.ts'
import { slowProblems } from '../../common/health/slow-problems.ts'
import { type BrokerHealth, standings, type Verdict } from '../../common/health/reports.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { describeHealth } from '../../protocol/schemas/10011-describe-health.ts'
import { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { withTimeLimit } from '../time-limit.ts'

/** A broker to query. */
export interface QueriedBroker extends Address {
  readonly id: NodeId
  readonly fenced: boolean
}

/** The default timeout, which is long enough for a broker that pauses for most of each second. */
export const reportTimeoutMs: Millis = 2000

/** Queries the brokers. It skips those that do not respond in time, reject the request, or do not support it. */
export async function collectHealth(
  cluster: Cluster,
  brokers: readonly QueriedBroker[],
  timeoutMs: Millis,
): Promise<readonly BrokerHealth[]> {
  const reports = await Promise.all(
    brokers.map(async ({ id, host, port, fenced }) => {
      // The metadata does not list a fenced broker, but its report shows why it cannot reach the controller.
      const own = fenced ? new Cluster({ ...cluster.options, bootstrap: [{ host, port }] }, cluster.deps) : undefined
      // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
      const asking = (own?.anyBroker() ?? cluster.broker(id, 'spare')).then((to) => reportOf(to, timeoutMs))
      const report = await withTimeLimit(cluster.deps.clock, timeoutMs, 'no response', asking).catch(() => undefined)
      own?.close()
      return report?.nodeId === id ? [report] : []
    }),
  )
  return reports.flat()
}

/** Returns the slow nodes and the bad links that have not recovered, among the brokers that report verdicts. */
export async function describeSlowness(
  cluster: Cluster,
  brokers: readonly QueriedBroker[],
): Promise<readonly Problem[]> {
  const reports = await collectHealth(cluster, brokers, reportTimeoutMs)
  return slowProblems(
    brokers.flatMap((broker) =>
      reports
        .filter(({ nodeId }) => nodeId === broker.id)
        .map((verdicts) => ({ ...broker, verdicts: withoutProbations(verdicts) })),
    ),
  )
}

/** A broker on probation has recovered once it has been on time for this long. */
const recoveredMs: Millis = 3000

function withoutProbations({ own, peers, ...report }: BrokerHealth): BrokerHealth {
  const current = <T extends Verdict>(verdict: T): T =>
    verdict.lateAgoMs < recoveredMs ? verdict : { ...verdict, standing: 'good' }
  return { ...report, own: { disk: current(own.disk), eventLoop: current(own.eventLoop) }, peers: peers.map(current) }
}

/** Returns the verdicts of one broker, or undefined if it rejects the request. Throws ClientError. */
export async function reportOf(connection: Connection, timeoutMs: Millis): Promise<BrokerHealth | undefined> {
  const { errorCode, nodeId, own, peers, costs } = await connection.request(
    describeHealth,
    {},
    { unadvertised: true, timeoutMs },
  )
  if (errorCode !== 0) return undefined
  const partOf = (name: string): Verdict => verdictOf(own.find(({ part }) => part === name))
  return {
    nodeId,
    own: { disk: partOf('disk'), eventLoop: partOf('eventLoop') },
    peers: peers.map((peer) => ({ ...peer, ...verdictOf(peer) })),
    costs,
  }
}

function verdictOf({ standing = '', waitMs = 0, lateAgoMs = -1 } = {}): Verdict {
  return { standing: standings.find((known) => known === standing) ?? 'undecided', waitMs, lateAgoMs }
}
