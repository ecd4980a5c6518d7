/** The verdicts of this broker as metrics. */
import type { HealthReport, Verdict } from '../../../common/health/reports.ts'
import type { MetricFamily } from '../../../common/metric-families.ts'

const isSlow = ({ standing }: Verdict): number => (standing === 'slow' ? 1 : 0)

/** Returns the families of a broker's report. */
export function healthMetrics({ own, peers }: HealthReport): readonly MetricFamily[] {
  return [
    {
      name: 'samsa_slow',
      type: 'gauge',
      help: '1 while this broker considers its own disk or event loop slow.',
      samples: Object.entries(own).map(([part, verdict]) => ({ labels: { part }, value: isSlow(verdict) })),
    },
    {
      name: 'samsa_peer_slow',
      type: 'gauge',
      help: '1 while this broker considers a peer, or the link to it, slow or unreachable.',
      samples: peers.map((peer) => ({ labels: { peer: peer.nodeId }, value: isSlow(peer) })),
    },
    {
      name: 'samsa_peer_round_trip_seconds',
      type: 'gauge',
      help: 'Round-trip time of the last ping to which a peer has responded.',
      samples: peers
        .filter(({ roundTripMs }) => roundTripMs >= 0)
        .map(({ nodeId, roundTripMs }) => ({ labels: { peer: nodeId }, value: roundTripMs / 1000 })),
    },
  ]
}
