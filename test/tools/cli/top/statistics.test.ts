/** Tests the statistics that `samsa top` computes from two samples of the metrics. */
import t from 'tap'
import { groupStats, parseMetrics, throttledClients } from '../../../../lib/tools/cli/top/statistics.ts'
import { assertMatch } from '../../../support/assertions.ts'

const reading = (atMs: number, paused: number) => ({
  atMs,
  series: parseMetrics(`# TYPE kafka_consumergroup_lag_sum gauge
kafka_consumergroup_lag_sum{consumergroup="billing"} 7
kafka_consumergroup_lag_sum{consumergroup="alarms"} 0
kafka_consumergroup_lag_sum{consumergroup="a \\"b\\""} 12
kafka_consumergroup_members{consumergroup="billing"} 2
samsa_client_throttled_seconds_total{user="app",client_id="loader",quota="producer_byte_rate"} ${paused}
samsa_client_throttled_seconds_total{user="app",client_id="calm",quota="producer_byte_rate"} 4
`),
})

t.test('lists lagging groups and throttled clients', (t) => {
  assertMatch(t, groupStats([reading(0, 0)]), [{ lag: 12 }, { group: 'billing', members: 2, lag: 7 }])
  t.equal(groupStats([reading(0, 0)]).length, 2, 'groups without lag are omitted')
  t.strictSame(throttledClients(reading(0, 1), reading(2000, 2.5)), [
    { clientId: 'loader', user: 'app', quota: 'producer_byte_rate', paused: 0.75 },
  ])
  t.end()
})
