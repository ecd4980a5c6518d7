/** Tests the producer under random faults. */
import t from 'tap'
import { errorCode, type ErrorName } from '../../lib/common/errors.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { chooseSeed, isSample, rounds, seeded } from '../support/seed.ts'
import { after, numbers, setup, value } from './producer-setup.ts'

const noFaults = (): FaultCounts => ({
  lostRequests: 0,
  lostResponses: 0,
  refusals: 0,
  moves: 0,
  leaderless: 0,
  stops: 0,
  permanentErrors: 0,
  givenUp: 0,
  unknown: 0,
})

t.test('every record is written once and in order under random faults', async (t) => {
  const first = chooseSeed()
  const seeds = rounds(60)
  for (const timeouts of ['default', 'short'] as const) {
    const sums = noFaults()
    for (let seed = first; seed < first + seeds; seed++) {
      const counts = await runWithFaults(seed, timeouts)
      for (const what of Object.keys(sums) as (keyof FaultCounts)[]) sums[what] += counts[what]
    }
    t.comment(`${timeouts}: ${JSON.stringify(sums)}`)
    // A few seeds may not trigger every kind of fault.
    if (seeds === 1 || isSample()) continue
    const unmet = Object.entries(sums).filter(([, times]) => times === 0)
    t.strictSame(
      unmet.map(([what]) => what),
      timeouts === 'default' ? ['permanentErrors', 'givenUp', 'unknown'] : [],
      'all faults occurred',
    )
  }
})

type FaultCounts = Record<
  | 'lostRequests'
  | 'lostResponses'
  | 'refusals'
  | 'moves'
  | 'leaderless'
  | 'stops'
  | 'permanentErrors'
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
 * Runs a producer with random faults: lost requests and responses, errors, and leaders that move, are missing, or hang
 * and later process their backlog. Every acknowledged record must be written once and in order. With short timeouts, a
 * failed record must not be written unless the producer reported that it may have been.
 */
async function runWithFaults(seed: number, timeouts: 'default' | 'short'): Promise<FaultCounts> {
  const random = seeded(seed)
  const limits =
    timeouts === 'default'
      ? {}
      : { deliveryTimeoutMs: 300 + random.below(3000), requestTimeoutMs: 100 + random.below(1000), responseGraceMs: 50 }
  const options = {
    batchBytes: 200 + random.below(2000),
    lingerMs: random.below(10),
    maxBufferedBytes: 20_000,
    ...limits,
  }
  const { producer, fake, logs, outcomes, cluster } = setup(3, 3, options, seed)
  const faultPercent = 1 + random.below(30)
  const counts = noFaults()
  let isStopped = false
  const stop = (broker: number): void => {
    if (isStopped) return
    isStopped = true
    counts.stops++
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
    if (random.below(100) >= faultPercent) return undefined
    const errorResponse = (error: ErrorName) => ({
      responses: request.topicData.map(({ name, partitionData }) => ({
        name,
        partitionResponses: partitionData.map(({ index }) => ({ index, errorCode: errorCode(error), baseOffset: -1 })),
      })),
    })
    switch (random.below(6)) {
      case 0:
        counts.lostRequests++
        return 'close'
      case 1:
        counts.lostResponses++
        return 'closeAfter'
      case 2:
        counts.refusals++
        return errorResponse(random.pick(refusals))
      case 3:
        stop(broker)
        return undefined
      case 4:
        if (timeouts === 'default' || random.below(4) > 0) return undefined
        counts.permanentErrors++
        return errorResponse(random.pick(['INVALID_RECORD', 'MESSAGE_TOO_LARGE']))
      default: {
        const moved = random.pick(logs)
        moved.leader = random.below(4) === 0 ? -1 : 1 + random.below(3)
        if (moved.leader < 0) counts.leaderless++
        else counts.moves++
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
  for (const [id, record] of sent.entries()) {
    done.push(
      producer
        .send('t', { value: value(id), partition: record.partition })
        .catch((error: unknown) => (record.error = error)),
    )
    if (random.below(20) === 0) await after(fake, random.below(100))
  }
  await Promise.all(done)
  // A hung broker may still store records.
  await after(fake, 5000)
  for (const partition of [0, 1, 2]) {
    const stored = numbers(fake, partition)
    const times = (id: number): number => stored.filter((value) => value === id).length
    const wrong = sent.flatMap(({ error, partition: to }, id) => {
      if (to !== partition) return []
      if (error === undefined) return times(id) === 1 ? [] : [`${id} is stored ${times(id)} times`]
      const isUnknown = outcomes.some(
        (outcome) => outcome.error === error && outcome.partition === partition && outcome.mayBeStored,
      )
      counts[isUnknown ? 'unknown' : 'givenUp']++
      if (timeouts === 'default') return [`${id} was given up: ${error instanceof Error ? error.message : 'no error'}`]
      return times(id) <= (isUnknown ? 1 : 0)
        ? []
        : [`${id} was given up, is stored ${times(id)} times, may be stored: ${isUnknown}`]
    })
    if (stored.some((id, index) => id <= (stored[index - 1] ?? -1))) wrong.push(`out of order: ${stored.join()}`)
    if (wrong.length > 0) throw new Error(`seed ${seed}, ${timeouts}, partition ${partition}:\n${wrong.join('\n')}`)
  }
  return counts
}
