/** A broker reports its logs of leaderless partitions, so that the controller can elect the best replica. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { LogReporter } from '../../../lib/node/broker/divergence/log-reporter.ts'
import { between, checkMatch } from '../../support/assertions.ts'
import { pausesBetween } from '../../support/backoff.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'

const topicPartition = { topicId: 'orders', partition: 0 }
const broker = { brokerId: 1, brokerEpoch: 2 }
const epochs = Array.from({ length: 80 }, (_, epoch) => ({ epoch, startOffset: epoch }))

/** Creates a reporter for one partition. The controller responds after `responseMs`. */
function reporting({ leader = -1, replicas = [1, 2], role = 'idle', responseMs = 0, fails = false }) {
  const [clock, times, requests] = [new SimulatedClock(), [], []]
  const image = { leader, replicas }
  const log = { epochs: { entries: epochs }, storedEndOffset: 90, isDamaged: false, corruptRanges: [] }
  const replica = { topicPartition, role: { kind: role, leaderEpoch: 79 }, log, highWatermark: 85 }
  const request = async (report) => {
    times.push(clock.monotonic())
    requests.push(report)
    await clock.sleep(responseMs)
    if (fails) throw new ApiError('NOT_CONTROLLER')
  }
  const partitions = () => [{ image, replica: role === 'opening' ? undefined : replica }]
  const reporter = new LogReporter({ ...broker, quorum: { request }, clock, logger: { debug() {} }, partitions })
  return { reporter, clock, image, times, requests }
}

t.test('only idle replicas of replicated, leaderless partitions are reported, with their latest epochs', async (t) => {
  const choices = { leader: [-1, 0, 1], replicas: [[1], [1, 2]], role: ['idle', 'follower', 'opening'] }
  await checkCombinations(t, choices, async (row) => {
    const { reporter, clock, requests } = reporting(row)
    reporter.schedule()
    await clock.pass(200)
    const count = requests[0]?.logs[0]?.epochs.length ?? 8
    checkMatch(count, between(8, 64), 'number of epochs')
    const log = {
      leaderEpoch: 79,
      logEndOffset: 90,
      highWatermark: 85,
      epochs: epochs.slice(-count),
      isDamaged: false,
      corrupt: undefined,
    }
    const logs = row.role === 'idle' ? [{ ...topicPartition, ...log }] : []
    const isDue = row.leader === -1 && row.replicas.length === 2
    deepStrictEqual(requests, isDue ? [{ kind: 'reportLogs', ...broker, logs }] : [])
  })
})

t.test('reports follow a change promptly, repeat while there is no leader, and never overlap', async (t) => {
  const choices = { fails: booleans, responseMs: [10, 2500], end: ['elected', 'closed'] }
  await checkCombinations(t, choices, async (row) => {
    const { reporter, clock, image, times } = reporting(row)
    for (const at of [0, 10, 500, 20_000]) clock.after(at, () => reporter.schedule())
    clock.after(10_000, () => (row.end === 'closed' ? reporter.close() : (image.leader = 2)))
    await clock.pass(30_000)
    checkMatch({ first: times[0], last: times.at(-1) }, { first: between(11, 200), last: between(5000, 10_000) })
    if (row.responseMs === 10) checkMatch(times[1], between(500, 700), 'report of the second change')
    for (const pause of pausesBetween(times))
      checkMatch(pause, between(Math.max(row.responseMs, 200), row.responseMs + 2000))
  })
})

t.test('a closed reporter schedules nothing', async (t) => {
  const { reporter, clock } = reporting({})
  reporter.close()
  reporter.schedule()
  t.equal(clock.timers, 0)
})
