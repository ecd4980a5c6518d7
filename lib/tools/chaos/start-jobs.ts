/** Starts the jobs that a workload includes. */
import type { Millis, Offset } from '../../common/ids.ts'
import { Chain } from './chain.ts'
import type { WorkloadKind } from './core/events.ts'
import { runDefaults } from './core/schedule.ts'
import { SeededRandom } from './core/seeded-random.ts'
import type { ChaosDeps } from './deps.ts'
import { AdminJob } from './engine/admin-job.ts'
import { GroupJob } from './engine/group-job.ts'
import type { Job, JobContext } from './job.ts'
import { MixedWorkload } from './mixed/workload.ts'
import type { ObservationRates } from './observation-rates.ts'
import { Reader } from './reader.ts'
import { producers, Workload } from './workload.ts'

/** The kind and the intensity of the load. */
interface Load {
  readonly workload: WorkloadKind
  readonly seed: number
  readonly durationMs: Millis
  readonly rate: number
  readonly acks?: 1 | undefined
  readonly observation: ObservationRates
  /** Returns the highest end offset that any leader has reported. */
  readonly endOf: (partition: number) => Offset
}

/** The main topic's share of the rate in a mixed run. It is small, because the checker remembers each record. */
const mixedRateShare = 0.05

/** Yields each job as soon as it needs to be stopped, so that the caller can clean up if a later step throws. */
export async function* startJobs(load: Load, context: JobContext, deps: ChaosDeps): AsyncGenerator<Job> {
  const { workload, seed, acks = -1, observation, endOf } = load
  const { topic, partitions, recorder, pace } = context
  const has = (part: WorkloadKind): boolean => workload === part || workload === 'engine'
  if (workload === 'mixed') {
    const mixed = new MixedWorkload({ ...context, seed, scale: load.rate / runDefaults.rate }, deps, recorder)
    yield mixed
    await mixed.createTopics()
    await mixed.start(load.durationMs)
  }
  const rate = workload === 'mixed' ? Math.max(producers * partitions, load.rate * mixedRateShare) : load.rate
  yield await Workload.start({ rate, acks, provokesRetries: workload === 'engine' }, context)
  if (workload === 'transactions') yield new Chain(context, deps.client, new SeededRandom(seed))
  if (has('groups')) yield* [new GroupJob('classic', context), new GroupJob('consumer', context)]
  if (has('admin')) yield new AdminJob(context)
  const random = new SeededRandom(seed)
  const reading = { topic, partitions, rereadRate: observation.rereadRate, endOf, pace }
  for (const [name, style] of observation.readers)
    yield new Reader(context.newClient(), { ...reading, name, style }, recorder, context.clock, random)
}
