/** Polls every replica of the tenants' topics between faults, to find stalls and to measure catch-up times. */
import { collectHealth, reportTimeoutMs } from '../../../client/admin/health.ts'
import { highWatermarks, replicaEnds } from '../../../client/admin/replica-ends.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis } from '../../../common/ids.ts'
import type { FaultEvent, HealedEvent } from '../core/events.ts'
import { type PartitionSample, ProgressCheck } from '../core/mixed/progress.ts'
import type { Session } from './session.ts'

/** The poll intervals while replicas are catching up, and afterwards. */
const catchUpPollMs: Millis = 200
const pollMs: Millis = 1000

/** Returns the state of all partitions. Throws if a broker does not respond. */
async function samplePartitions(client: Cluster, names: readonly string[]): Promise<readonly PartitionSample[]> {
  const { topics, brokers: running } = await client.metadata(names)
  const missing = topics.find(({ error }) => error !== 'NONE')
  if (missing !== undefined) throw new Error(`cannot describe topic "${missing.name}": ${missing.error}`)
  const partitions = topics.flatMap((info) => info.partitions.map((partition) => ({ ...partition, topic: info.name })))
  const polls = Array.from(new Set(partitions.flatMap(({ replicas }) => replicas)), async (id) => {
    const hosted = partitions.filter(({ replicas }) => replicas.includes(id))
    const led = hosted.filter(({ leader }) => leader === id)
    return [id, { ends: await replicaEnds(client, id, hosted), marks: await highWatermarks(client, id, led) }] as const
  })
  const brokers = new Map(await Promise.all(polls))
  const isWhole = partitions.every(({ replicas, isr }) => isr.length === replicas.length)
  const queried = isWhole ? [] : running.map((broker) => ({ ...broker, fenced: false }))
  const reports = await collectHealth(client, queried, reportTimeoutMs)
  return partitions.map(({ topic, partition, leader, replicas, isr }) => {
    const key = partitionKey({ topic, partition })
    const verdicts = reports.find(({ nodeId }) => nodeId === leader)?.peers ?? []
    return {
      topic,
      partition,
      leaderEnd: brokers.get(leader)?.ends.get(key) ?? -1,
      highWatermark: brokers.get(leader)?.marks.get(key) ?? -1,
      replicas: replicas.map((id) => ({
        id,
        end: brokers.get(id)?.ends.get(key) ?? -1,
        isInSync: isr.includes(id),
        isOnProbation: verdicts.some(({ nodeId, standing }) => nodeId === id && standing === 'slow'),
      })),
    }
  })
}

/** The monitor of one session. */
export class ReplicaMonitor {
  /** Whether all replicas have caught up since the last fault. */
  hasCaughtUp = false
  readonly #session: Session
  #check = new ProgressCheck()
  #activeFaults = 0
  #lastFault: string | undefined
  #healedAt: Millis = 0
  #polledAt: Millis = 0

  constructor(session: Session) {
    this.#session = session
  }

  start(topics: readonly string[]): void {
    const client = this.#session.client()
    this.#session.repeat('replica monitor', catchUpPollMs, () => this.#poll(client, topics))
  }

  onFault(event: FaultEvent | HealedEvent): void {
    this.#check = new ProgressCheck()
    this.hasCaughtUp = false
    this.#activeFaults += event.e === 'fault' ? 1 : -1
    if (event.e === 'fault') this.#lastFault = event.kind
    else this.#healedAt = event.t
  }

  async #poll(client: Cluster, topics: readonly string[]): Promise<void> {
    const { log } = this.#session
    if (this.#activeFaults > 0 || (this.hasCaughtUp && log.now() - this.#polledAt < pollMs)) return
    const check = this.#check
    const samples = await samplePartitions(client, topics)
    if (check !== this.#check || this.#session.isStopping) return
    const t = (this.#polledAt = log.now())
    for (const stall of check.findStalls(t, samples)) this.#session.addAnomaly(stall)
    if (this.hasCaughtUp || !check.hasCaughtUp(samples)) return
    this.hasCaughtUp = true
    if (this.#lastFault !== undefined)
      log.add({ e: 'caughtUp', t, catchUp: { fault: this.#lastFault, ms: Math.round(t - this.#healedAt) } })
  }
}
