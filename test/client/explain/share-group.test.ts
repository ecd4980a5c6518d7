/** Tests the diagnosis of share groups, and the status that follows from a diagnosis. */
import t from 'tap'
import { nextProgress, rateGroup } from '../../../lib/client/explain/group-status.ts'
import { diagnoseShareGroup } from '../../../lib/client/explain/share-group.ts'

const member = {
  memberId: 'm',
  clientId: 'worker',
  clientHost: '/10.0.0.7',
  assignment: [{ topic: 'jobs', partitions: [0] }],
}
const working = {
  inProgress: 1,
  awaitingDeadLetter: 0,
  isWindowFull: false,
  lockDurationMs: 30_000,
  oldest: { offset: 7, memberId: 'm', heldMs: 100 },
  slowestAcceptedMs: 200,
  fetchedAgoMs: 100,
  expiredAgoMs: -1,
  recentlyGivenUp: 0,
  failures: [],
  deadLetterTopic: 'dlq.jobs',
  deadLetterProblem: null,
}

function reading(activity = {}, counts = {}, group = {}) {
  const unaccepted = { deadLettered: 0, discarded: 0, expired: 0, ...counts }
  const partition = { topic: 'jobs', partition: 0, start: 0, end: 17, committed: 7, lag: 10, member, unaccepted }
  return {
    group: { groupId: 'workers', type: 'share', state: 'Stable', members: [member], ...group },
    partitions: [{ ...partition, activity: activity && { ...working, ...activity } }],
  }
}

const held = (heldMs: number, slowestAcceptedMs: number) => ({
  oldest: { ...working.oldest, heldMs },
  slowestAcceptedMs,
})
const failed = (kind: string, deliveryCount: number, others = {}) => ({
  failures: [{ kind, offset: 7, deliveryCount, isShared: false, reason: null, agoMs: 1000, ...others }],
})

const cases = {
  'a backlog that is being processed': [reading(), 'none: healthy'],
  'no workers': [reading({ inProgress: 0, oldest: null }, {}, { members: [] }), 'no members: unhealthy'],
  'a job that takes as long as the others': [
    reading({ ...held(600_000, 500_000), fetchedAgoMs: 600_000 }),
    'none: healthy',
  ],
  'a long first job': [reading(held(60_000, -1)), 'handler stuck: uncertain'],
  'a job that takes far longer than the others': [reading(held(60_000, 200)), 'handler stuck: unhealthy'],
  'a frozen worker': [
    reading({ inProgress: 0, oldest: null, fetchedAgoMs: 40_000 }),
    'partition not fetched: unhealthy',
  ],
  'one killed worker': [reading(failed('disconnected', 1)), 'none: healthy'],
  'repeated crashes': [reading(failed('disconnected', 2, { isShared: true })), 'members exit repeatedly: uncertain'],
  'a poison job': [reading(failed('disconnected', 3)), 'a record ends its members: unhealthy'],
  'a blocked event loop': [reading(failed('lockExpired', 3)), 'handler too slow: unhealthy'],
  'a job that keeps failing': [reading(failed('released', 3)), 'records are retried: unhealthy'],
  'a job that has succeeded after retries': [reading(failed('released', 3, { offset: 2 })), 'none: healthy'],
  'rising dead letters': [reading({ recentlyGivenUp: 3 }, { deadLettered: 9 }), 'dead letters rising: unhealthy'],
  'old dead letters': [reading({}, { deadLettered: 9 }), 'none: healthy', 'records not accepted: healthy'],
  'an old loss': [reading({}, { expired: 9 }), 'records removed: uncertain'],
  'a cluster that reports no activity': [reading(null), 'undetermined: uncertain'],
}

for (const [name, [lag, ...expected]] of Object.entries(cases))
  t.test(`diagnoses ${name}`, async (t) => {
    t.strictSame(
      diagnoseShareGroup(lag).map(({ cause, health }) => `${cause}: ${health}`),
      expected,
    )
  })

t.test("a worker's reason is shown without control characters", async (t) => {
  const [{ sentences }] = diagnoseShareGroup(reading(failed('released', 3, { reason: 'No\u001B[2J\nroute' })))
  t.equal(sentences[1], 'A worker reported: No [2J route')
})

t.test('a diagnosis decides whether a group is stuck, but never hides that it is behind', async (t) => {
  const lag = reading({}, {}, { type: 'classic' })
  const statuses = (findings) =>
    [0, 100_000].map(
      (watchedMs) => rateGroup(lag, nextProgress(undefined, lag, 0), 4_260_000, watchedMs, findings).status,
    )
  const finding = (cause: string, health: string) => [{ cause, health, sentences: ['A sentence.'] }]
  t.strictSame(statuses(undefined), ['behind', 'stuck'])
  t.strictSame(statuses(finding('none', 'healthy')), ['behind', 'behind'])
  t.strictSame(statuses(finding('member does not commit', 'unhealthy')), ['stuck', 'stuck'])
  t.strictSame(statuses(finding('rebalances', 'unhealthy')), ['unhealthy', 'unhealthy'])
})

t.test('a group with an uncertain finding is not called healthy', async (t) => {
  const lag = reading({}, { expired: 9 })
  t.strictSame(rateGroup(lag, nextProgress(undefined, lag, 0), 0, 0), {
    status: 'uncertain',
    cause: 'workers earlier lost 9 records in jobs/0.',
  })
})
