/** A controller for tests. Decisions are replayed immediately; ids and placement are sequential instead of random. */
import { ApiError } from '../../../lib/common/errors.ts'
import type { Random } from '../../../lib/common/deps.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { decide } from '../../../lib/node/controller/decide.ts'
import type { Decision, DecisionInputs } from '../../../lib/node/controller/decision.ts'
import type { ControllerResponse, DecidedRequest, TopicToCreate } from '../../../lib/node/controller/requests.ts'
import type { SessionState } from '../../../lib/node/liveness/broker-sessions.ts'
import { initialFeatures } from '../../../lib/node/controller/features.ts'
import { CorruptReplicas } from '../../../lib/node/controller/corrupt-replicas.ts'
import { LogReports } from '../../../lib/node/controller/log-reports.ts'
import { emptyImage, type MetadataImage, type PartitionImage } from '../../../lib/node/metadata/image.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../../lib/node/metadata/records.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { imageProblems } from '../../../lib/node/metadata/snapshot.ts'
import { complete } from '../../../lib/common/steps.ts'
import { brokerRecord } from '../metadata/plain-records.ts'
import { plainBrokerHeartbeat, plainRegistration, plainTopic } from './plain-requests.ts'

/** A random source that returns sequential values. */
export class CountingRandom implements Random {
  #count = 0

  below(bound: number): number {
    return this.#count++ % bound
  }

  uuid(): string {
    return `uuid-${String(this.#count++).padStart(17, '0')}`
  }
}

interface HeartbeatFlags {
  readonly wantFence?: boolean
  readonly wantShutDown?: boolean
  readonly isDiskFull?: boolean
}

/** A partition change without any fields. */
export const noChange: Omit<PartitionChangeRecord, 'topicId' | 'partition'> = {
  type: 'partitionChange',
  leader: undefined,
  isr: undefined,
  replicas: undefined,
  elr: undefined,
  lastKnownElr: undefined,
  addingReplicas: undefined,
  removingReplicas: undefined,
  reason: undefined,
  because: undefined,
  election: undefined,
}

/** A cluster of brokers and its controller. */
export class Cluster {
  /** The verdicts that each broker has sent. */
  readonly verdicts = new Map()
  image: MetadataImage = emptyImage
  readonly inputs: DecisionInputs
  /** Broker sessions; connected by default. */
  readonly sessions = new Map<number, SessionState>()

  /** The current time, used when replica logs are compared. */
  nowMs = 0
  readonly #corrupt = new CorruptReplicas()
  readonly #reports = new LogReports()

  /** The epoch of each broker is its index in the list. */
  constructor(
    brokers: readonly { readonly id: number; readonly rack?: string; readonly fenced?: boolean }[],
    settings: Partial<Record<BrokerConfigName, string>> = {},
    features: readonly MetadataRecord[] = initialFeatures(),
  ) {
    this.inputs = {
      config: configOf(settings),
      random: new CountingRandom(),
      session: ({ brokerId }) => this.sessions.get(brokerId) ?? 'connected',
      isCorrupt: this.#corrupt.has,
      verdictsOf: (id) => this.verdicts.get(id),
      reportsOf: (image, topicPartition) => this.#reports.of(image, topicPartition, this.nowMs),
    }
    for (const { id, rack, fenced = false } of brokers) this.replay([brokerRecord(id, { rack, fenced })])
    if (features.length > 0) this.replay(features)
  }

  /** Makes exactly these brokers report partition 0 of a topic as corrupt. */
  setCorrupt(topic: string, ids: readonly number[]): void {
    const { topicId } = this.image.topicsByName.get(topic)
    for (const id of this.image.brokers.keys())
      this.#corrupt.set(id, ids.includes(id) ? [{ topicId, partition: 0 }] : [])
  }

  replayUnchecked(records: readonly MetadataRecord[]): void {
    this.image = replay(this.image, [{ epoch: Math.max(1, this.image.epoch), records }]).image
  }

  replay(records: readonly MetadataRecord[]): void {
    this.replayUnchecked(records)
    const problems = complete(imageProblems(this.image))
    if (problems.length > 0) throw new Error(problems.join('; '))
  }

  /** Decides a request without replaying the result. */
  decide<R extends DecidedRequest>(request: R): Decision<ControllerResponse<R>> {
    return complete(decide(this.image, request, this.inputs))
  }

  /** Decides a request and replays the result. */
  do<R extends DecidedRequest>(request: R): ControllerResponse<R> {
    if (request.kind === 'reportLogs')
      this.#reports.add(this.image, request.brokerId, request.brokerEpoch, request.logs)
    const { records, response } = this.decide(request)
    if (records.length > 0) this.replay(records)
    return response
  }

  /** Compares the logs of partitions without a leader, after all waits for replicas and their reports have ended. */
  compareLogsLater(): void {
    this.do({ kind: 'compareLogs' })
    this.nowMs += 5000
    this.do({ kind: 'compareLogs' })
  }

  /** Fences the broker after its session has expired. */
  fence(brokerId: number): void {
    this.do({
      kind: 'fenceBroker',
      brokerId,
      brokerEpoch: this.image.brokers.get(brokerId)?.brokerEpoch ?? -1,
      reason: 'sessionTimeout',
    })
  }

  /** Registers a new incarnation of the broker, which is fenced. */
  register(
    brokerId: number,
    { keptLogs = true, isOutdated = false, directoryId = this.image.brokers.get(brokerId)?.directoryId ?? 'new' } = {},
  ): void {
    this.sessions.set(brokerId, 'expired')
    const incarnationId = `incarnation-${brokerId}-${this.image.endOffset}`
    this.do({ ...plainRegistration, brokerId, incarnationId, directoryId, keptLogs, isOutdated })
    this.sessions.delete(brokerId)
  }

  /** A heartbeat of the registered broker, which has replayed all metadata. */
  heartbeat(
    brokerId: number,
    wants: HeartbeatFlags = {},
  ): ControllerResponse<Extract<DecidedRequest, { kind: 'brokerHeartbeat' }>> {
    const brokerEpoch = this.image.brokers.get(brokerId)?.brokerEpoch ?? -1
    return this.do({
      ...plainBrokerHeartbeat,
      brokerId,
      brokerEpoch,
      metadataEndOffset: this.image.endOffset,
      ...wants,
    })
  }

  found(topic: string, partition = 0): PartitionImage {
    const found = this.image.topicsByName.get(topic)?.partitions[partition]
    if (found === undefined) throw new Error(`unknown partition ${topic}-${partition}`)
    return found
  }

  /**
   * Formats a partition as `leader isr/replicas`, followed by any ELR and last known ELR: `1 1/1,2,3 elr 2`, `-1 /1,2
   * last 1`.
   */
  partition(topic: string, partition = 0): string {
    const { leader, isr, replicas, elr, lastKnownElr } = this.found(topic, partition)
    const eligible = elr.length === 0 ? '' : ` elr ${elr.join()}`
    return `${leader} ${isr.join()}/${replicas.join()}${eligible}${lastKnownElr.length === 0 ? '' : ` last ${lastKnownElr.join()}`}`
  }

  /** Sets the ISR, and optionally the leader, directly. */
  setIsr(topic: string, isr: readonly number[], leader?: number): void {
    const topicId = this.image.topicsByName.get(topic)?.topicId ?? ''
    this.replay([{ ...noChange, topicId, partition: 0, leader, isr }])
  }

  /** Creates topics. Returns the error for each topic, or `partitions×replicas`. */
  create(topics: readonly (Partial<TopicToCreate> & { readonly name: string })[], validateOnly = false): string[] {
    const wanted = topics.map((topic): TopicToCreate => ({ ...plainTopic, ...topic }))
    return this.do({ kind: 'createTopics', topics: wanted, validateOnly }).topics.map((topic) =>
      topic.failed === undefined
        ? `${topic.partitions}×${topic.replicationFactor}`
        : `${topic.failed.error}: ${topic.failed.message}`,
    )
  }
}

/** The error that rejects the whole request, or ''. */
export function refusalOf(run: () => unknown): string {
  try {
    run()
    return ''
  } catch (error) {
    if (error instanceof ApiError) return error.error
    throw error
  }
}

/** Three brokers, and the topic `a` on all of them with min.insync.replicas=2. */
export function threeReplicas(settings: Readonly<Record<string, string>> = {}): Cluster {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }], { 'min.insync.replicas': '2', ...settings })
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [1, 2, 3] }] }])
  return cluster
}
