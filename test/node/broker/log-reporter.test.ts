import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { LogReporter } from '../../../lib/node/broker/recovery/log-reporter.ts'
import { SimulatedClock } from '../quorum/simulated-time.ts'

t.test('reports are repeated after a failed request, until the partition has a leader', async (t) => {
  const clock = new SimulatedClock()
  const image = { leader: -1, replicas: [1, 2] }
  const log = { epochs: { entries: [] }, storedEndOffset: 7, isDamaged: false }
  const topicPartition = { topicId: 'orders', partition: 0 }
  const replica = { topicPartition, role: { kind: 'idle', leaderEpoch: 3 }, log, highWatermark: 5 }
  const reports = []
  const request = async ({ logs }) => {
    reports.push([clock.monotonic(), logs.map(({ logEndOffset }) => logEndOffset)])
    if (reports.length === 1) throw new ApiError('NOT_CONTROLLER')
  }
  const reporter = new LogReporter({
    brokerId: 1,
    brokerEpoch: 1,
    quorum: { request },
    clock,
    logger: { debug: () => undefined },
    partitions: () => [{ image, replica }],
  })
  reporter.schedule()
  await clock.pass(1500)
  image.leader = 2
  await clock.pass(5000)
  t.strictSame(reports, [
    [50, [7]],
    [1050, [7]],
  ])
})
