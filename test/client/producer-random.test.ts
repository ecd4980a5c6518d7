/**  */
import t from 'tap'
import { errorCode, type ErrorName } from '../../lib/common/errors.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { chooseSeed, rounds, seeded } from '../support/seed.ts'
import { after, numbers, setup, value } from './producer-setup.ts'

t.test('every record is stored once and in order', async (t) => {
  const first = chooseSeed()
  const seeds = rounds(60)
  for (const patience of ['patient', 'impatient'] as const) {
    const sums: Met = {
      lostRequests: 0,
      lostAnswers: 0,
      refusals: 0,
      moves: 0,
      leaderless: 0,
      stops: 0,
      refusedForGood: 0,
      givenUp: 0,
      unknown: 0,
    }
    for (let seed = first; seed < first + seeds; seed++) {
      const met = await runWithFaults(seed, patience)
      for (const what of Object.keys(sums) as (keyof Met)[]) sums[what] += met[what]
    }
    t.comment(`${patience}: ${JSON.stringify(sums)}`)
    // A single seed may not have all faults.
    if (seeds === 1) continue
    const unmet = Object.entries(sums).filter(([, times]) => times === 0)
    t.strictSame(
      unmet.map(([what]) => what),
      patience === 'patient' ? ['refusedForGood', 'givenUp', 'unknown'] : [],
      'all faults occurred',
    )
  }
})

type Met = Record<
  | 'lostRequests'
  | 'lostAnswers'
  | 'refusals'
  | 'moves'
  | 'leaderless'
  | 'stops'
  | 'refusedForGood'
  | 'givenUp'
  | 'unknown',
  number
>

const refusals: readonly ErrorName[] = [
  'NOT_ENOUGH_REPLICAS',
  'REQUEST_TIMED_OUT',
  'KAFKA_STORAGE_ERROR',
  'NOT_LEADER_OR_FOLLOWER',
]

/**
 * Random faults: lost requests and responses, errors, and leaders that move, are missing, or hang and later process
 * what they received. Every record is stored once and in order. Records of an impatient producer that fail are not
 * stored, unless it reports them as possibly stored.
 */
async function runWithFaults(seed: number, patience: 'patient' | 'impatient'): Promise<Met> {
  const random = seeded(seed)
  const limits =
    patience === 'patient'
      ? {}
      : { deliveryTimeoutMs: 300 + random.below(3000), requestTimeoutMs: 100 + random.below(1000), answerGraceMs: 50 }
  const options = {
    batchBytes: 200 + random.below(2000),
    lingerMs: random.below(10),
    maxBufferedBytes: 20_000,
    ...limits,
  }
  const { producer, fake, logs, outcomes, cluster } = setup(3, 3, options, seed)
  const trouble = 1 + random.below(30)
  const met: Met = {
    lostRequests: 0,
    lostAnswers: 0,
    refusals: 0,
    moves: 0,
    leaderless: 0,
    stops: 0,
    refusedForGood: 0,
    givenUp: 0,
    unknown: 0,
  }
  let isStopped = false
  const stop = (broker: number): void => {
    if (isStopped) return
    isStopped = true
    met.stops++
    fake.stop(broker)
    // Sometimes a new leader is elected.
    fake.clock.after(random.below(4000), () => {
      for (const log of logs) if (isStopped && log.leader === broker) log.leader = 1 + (broker % 3)
    })
    fake.clock.after(random.below(4000), () => {
      isStopped = false
      fake.resume(broker, () => random.below(500))
    })
  }
  fake.intercept(produce, (request, broker) => {
    if (random.below(100) >= trouble) return undefined
    const answer = (error: ErrorName) => ({
      responses: request.topicData.map(({ name, partitionData }) => ({
        name,
        partitionResponses: partitionData.map(({ index }) => ({ index, errorCode: errorCode(error), baseOffset: -1 })),
      })),
    })
    switch (random.below(6)) {
      case 0:
        met.lostRequests++
        return 'close'
      case 1:
        met.lostAnswers++
        return 'closeAfter'
      case 2:
        met.refusals++
        return answer(random.pick(refusals))
      case 3:
        stop(broker)
        return undefined
      case 4:
        if (patience === 'patient' || random.below(4) > 0) return undefined
        met.refusedForGood++
        return answer('MESSAGE_TOO_LARGE')
      default: {
        const moved = random.pick(logs)
        moved.leader = random.below(4) === 0 ? -1 : 1 + random.below(3)
        if (moved.leader < 0) met.leaderless++
        else met.moves++
        if (moved.leader < 0) fake.clock.after(300, () => (moved.leader = 1 + random.below(3)))
        return undefined
      }
    }
  })
  await cluster.topic('t')
  const sent: { readonly partition: number; error: unknown }[] = Array.from({ length: 300 }, () => ({
    partition: random.below(3),
    error: undefined,
  }))
  const done: Promise<unknown>[] = []
  for (const [at, record] of sent.entries()) {
    done.push(
      producer
        .send('t', { value: value(at), partition: record.partition })
        .catch((error: unknown) => (record.error = error)),
    )
    if (random.below(20) === 0) await after(fake, random.below(100))
  }
  await Promise.all(done)
  // A hung broker may still store records.
  await after(fake, 5000)
  for (const partition of [0, 1, 2]) {
    const stored = numbers(fake, partition)
    const times = (at: number): number => stored.filter((each) => each === at).length
    const wrong = sent.flatMap(({ error, partition: to }, at) => {
      if (to !== partition) return []
      if (error === undefined) return times(at) === 1 ? [] : [`${at} is stored ${times(at)} times`]
      const isUnknown = outcomes.some(
        (outcome) => outcome.error === error && outcome.partition === partition && outcome.mayBeStored,
      )
      met[isUnknown ? 'unknown' : 'givenUp']++
      if (patience === 'patient') return [`${at} was given up: ${error instanceof Error ? error.message : 'no error'}`]
      return times(at) <= (isUnknown ? 1 : 0)
        ? []
        : [`${at} was given up, is stored ${times(at)} times, may be stored: ${isUnknown}`]
    })
    if (stored.some((at, place) => at <= (stored[place - 1] ?? -1))) wrong.push(`out of order: ${stored.join()}`)
    if (wrong.length > 0) throw new Error(`seed ${seed}, ${patience}, partition ${partition}:\n${wrong.join('\n')}`)
  }
  return met
}
