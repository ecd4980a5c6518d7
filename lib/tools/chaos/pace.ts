/** The intervals and backoffs of a run. A simulation passes longer ones, which save it CPU time. */
import type { Millis } from '../../common/ids.ts'

export interface RunPace {
  readonly client: {
    readonly retryBackoffMs: Millis
    readonly retryBackoffMaxMs: Millis
    readonly metadataMaxAgeMs: Millis
  }
  /** Returns the time until the producers write again. */
  readonly writeDelayMs: () => Millis
  /** The records that each producer sends to each partition at a time. By default, the run's rate determines them. */
  readonly recordsPerWrite?: number
  readonly fetchWaitMs: Millis
  /** A transaction includes the records that arrive within this time. */
  readonly gatherMs: Millis
  /** The longest time for which a transactional processor runs before it is replaced. */
  readonly processorLifeMs: Millis
  /** The delay before the watcher reconnects to a broker. */
  readonly reconnectMs: Millis
  /** The watcher ignores the views of brokers that are older than this. */
  readonly viewMaxAgeMs: Millis
  /** The interval at which the fault injector checks whether it may continue. */
  readonly injectorPollMs: Millis
  /** The interval at which the run checks whether the cluster has recovered. */
  readonly recoveryPollMs: Millis
}

/** The pace on real clusters. Its times are short, so that they do not inflate the measured downtime. */
export const defaultPace: RunPace = {
  client: { retryBackoffMs: 20, retryBackoffMaxMs: 250, metadataMaxAgeMs: 5000 },
  writeDelayMs: () => 25,
  fetchWaitMs: 250,
  gatherMs: 40,
  processorLifeMs: 10_000,
  reconnectMs: 250,
  viewMaxAgeMs: 1500,
  injectorPollMs: 20,
  recoveryPollMs: 20,
}
