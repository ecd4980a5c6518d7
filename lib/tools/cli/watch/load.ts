/** The small load of `samsa watch`: the jobs and the checker of a chaos run, without its faults and its final read. */
import { throwError } from '../../../client/admin/changes.ts'
import { createTopics, deleteTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis } from '../../../common/ids.ts'
import { chaosClient } from '../../chaos/clients.ts'
import { HistoryChecker } from '../../chaos/core/history-checker.ts'
import type { Job } from '../../chaos/job.ts'
import { defaultObservationRates } from '../../chaos/observation-rates.ts'
import { defaultPace as pace } from '../../chaos/pace.ts'
import { Recorder } from '../../chaos/recorder.ts'
import { startJobs } from '../../chaos/start-jobs.ts'
import { Watcher } from '../../chaos/watcher.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'

/** The results of a load so far. */
export interface LoadResults {
  readonly acknowledged: number
  /** The acknowledged records at whose offset a reader has found another record. */
  readonly lost: number
  readonly anomalies: number
  readonly longestPauseMs: Millis
}

/** A running load. */
export interface Load {
  readonly topic: string
  results(): LoadResults
  /** Ends the load, and returns whether its topic was deleted. */
  stop(): Promise<boolean>
}

const rate = 200
const timeoutMs: Millis = 5000
const readers = [
  ['follow', 'follow'],
  ['replay', 'replay'],
] as const
const observation = { ...defaultObservationRates, pollMs: 250, rereadRate: 1000, readers }

/** Starts a load on a new topic, of which each broker leads one partition. Throws KafkaError. */
export async function startLoad(state: ClusterState, warn: (message: string) => void): Promise<Load> {
  const deps = localRunDeps(state, warn)
  const { clock, random } = deps.client
  const brokers = state.nodes.flatMap(({ id, host, port }) => (port === null ? [] : { id, host, port }))
  const [topic, partitions, replicas] = [
    `samsa-watch-${random.below(1e6)}`,
    brokers.length,
    Math.min(3, brokers.length),
  ]
  const [clients, jobs]: [Cluster[], Job[]] = [[], []]
  const newClient = (): Cluster => {
    const client = chaosClient(brokers, deps.client)
    clients.push(client)
    return client
  }
  const checker = new HistoryChecker()
  const recorder = new Recorder(clock, () => undefined, checker)
  const watcher = new Watcher({ brokers, topic, replicas }, recorder, deps.client, { ...observation, ...pace })
  const stop = async (): Promise<boolean> => {
    watcher.stop()
    await Promise.all(jobs.map(async (job) => job.stop()))
    const deleting = deleteTopics(newClient(), [topic], timeoutMs).then(throwError)
    const isDeleted = await deleting.then(() => true).catch(() => false)
    for (const client of clients) client.close()
    return isDeleted
  }
  const minInsyncReplicas = Math.max(1, replicas - 1)
  const settings = { topic, partitions, replicationFactor: replicas }
  const nodes = brokers.map(({ id }) => id)
  recorder.add({
    e: 'begun',
    version: 1,
    seed: 0,
    seconds: 0,
    kinds: [],
    ...settings,
    minInsyncReplicas,
    nodes,
    wallClock: clock.now(),
  })
  try {
    const configs = { 'min.insync.replicas': String(minInsyncReplicas) }
    throwError(await createTopics(newClient(), [{ ...settings, name: topic, configs }], timeoutMs))
    void watcher.run()
    const context = { topic, partitions, replicas, brokers, recoveryMs: timeoutMs, recorder, clock, pace, newClient }
    const endOf = (partition: number): number => watcher.endOf(partition)
    const load = { workload: 'records', seed: 0, durationMs: Infinity, rate, observation, endOf } as const
    for await (const job of startJobs(load, context, deps)) jobs.push(job)
  } catch (error) {
    await stop()
    throw error
  }
  return { topic, results: resultsOf(recorder), stop }
}

/** The checker measures a pause only at its end, so the pause that still lasts is measured between the calls. */
function resultsOf(recorder: Recorder): () => LoadResults {
  const { checker } = recorder
  let last = { acknowledged: 0, at: recorder.now() }
  return () => {
    const [{ acknowledged }, at] = [checker.counts, recorder.now()]
    if (acknowledged > last.acknowledged) last = { acknowledged, at }
    const longestPauseMs = Math.max(checker.longestMs, at - last.at)
    return { acknowledged, lost: checker.countOverwritten(), anomalies: checker.anomalyCount, longestPauseMs }
  }
}
