/**
 * A model of the replicas that certainly have all acknowledged records, in the worst case: whenever a partition has a
 * leader and a large enough ISR, only its members get another record. The controller's ISR, ELR and leaders are checked
 * against it.
 */
import type { BrokerConfig } from '../../../lib/config/resolve.ts'
import type { DecidedRequest } from '../../../lib/node/controller/requests.ts'
import type { MetadataImage, PartitionImage } from '../../../lib/node/metadata/image.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../../lib/node/metadata/records.ts'

/** The replicas with all acknowledged records, by topic id and partition. */
export class Holders {
  readonly #config: BrokerConfig
  readonly #hasElr: boolean
  readonly #holders = new Map<string, ReadonlySet<number>>()
  /** The previous state of each partition. */
  readonly #before = new Map<string, PartitionImage>()
  #request: DecidedRequest | undefined
  #lost: number | undefined
  /** Number of elections by kind, and of ISRs that became empty. */
  readonly elections = new Map<string, number>()

  constructor(config: BrokerConfig, hasElr: boolean) {
    this.#config = config
    this.#hasElr = hasElr
  }

  /** Call before `request` is decided against `image`. */
  beforeDecision(image: MetadataImage, request: DecidedRequest): void {
    this.#request = request
    this.#lost = undefined
    if (request.kind !== 'registerBroker') return
    const known = image.brokers.get(request.brokerId)
    const isWiped = known?.directoryId !== request.directoryId || request.isOutdated === true
    if (isWiped || (this.#hasElr && !request.keptLogs)) this.#lost = request.brokerId
  }

  /** Returns the invariants that `image` violates after these records were replayed. */
  problems(image: MetadataImage, records: readonly MetadataRecord[]): string[] {
    const changes = new Map<string, PartitionChangeRecord>()
    for (const record of records) {
      if (record.type === 'partitionChange') changes.set(`${record.topicId}/${record.partition}`, record)
      if (record.type === 'registerBroker' && record.brokerId === this.#lost) this.#forget(record.brokerId)
    }
    const problems: string[] = []
    for (const { topicId, name, partitions } of image.topicsById.values()) {
      const setting =
        image.configs.get(`topic/${name}`)?.get('min.insync.replicas') ??
        image.configs.get('broker/')?.get('min.insync.replicas')
      const floor = Number(setting ?? this.#config['min.insync.replicas'])
      for (const partition of partitions) {
        const key = `${topicId}/${partition.partition}`
        const change = changes.get(key)
        this.#follow(key, partition, change)
        const steps = change === undefined ? [] : this.#invalidChanges(image, key, name, partition, change)
        const wrong = [
          ...this.#missingData(key, partition),
          ...partitionViolations(image, partition, floor, this.#hasElr),
          ...steps,
        ]
        problems.push(
          ...wrong.map((problem) => `${name}-${partition.partition} ${JSON.stringify(partition)}: ${problem}`),
        )
        if (partition.leader !== -1 && partition.isr.length >= effectiveMinIsr(partition, floor))
          this.#holders.set(key, new Set(partition.isr))
        this.#before.set(key, partition)
      }
    }
    return problems
  }

  #forget(brokerId: number): void {
    for (const [key, holders] of this.#holders)
      this.#holders.set(key, new Set([...holders].filter((id) => id !== brokerId)))
  }

  /** Replicas that join the ISR have caught up. After an unclean election only the new leader's records count. */
  #follow(key: string, { leader, isr, replicas }: PartitionImage, change: PartitionChangeRecord | undefined): void {
    const held = this.#holders.get(key)
    // A new partition has no records that a replica could lack.
    if (held === undefined) this.#holders.set(key, new Set(replicas))
    else if (change?.election === 'unclean' || change?.election === 'lastKnown')
      this.#holders.set(key, new Set([leader]))
    else if (change !== undefined && this.#request?.kind === 'alterPartition')
      this.#holders.set(key, new Set([...held, ...isr]))
    if (change?.election !== undefined)
      this.elections.set(change.election, (this.elections.get(change.election) ?? 0) + 1)
    if (change?.isr?.length === 0) this.elections.set('emptyIsr', (this.elections.get('emptyIsr') ?? 0) + 1)
  }

  *#missingData(key: string, { isr, elr }: PartitionImage): Generator<string> {
    const holders = this.#holders.get(key)
    for (const id of [...isr, ...elr])
      if (holders?.has(id) === false)
        yield `${id} may lack acknowledged records; only [${[...holders].join()}] have all`
  }

  *#invalidChanges(
    image: MetadataImage,
    key: string,
    name: string,
    partition: PartitionImage,
    { leader, election, reason }: PartitionChangeRecord,
  ): Generator<string> {
    const before = this.#before.get(key)
    if (before === undefined) return
    if (partition.partitionEpoch !== before.partitionEpoch + 1) yield `partition epoch ${before.partitionEpoch} before`
    if (partition.leaderEpoch !== before.leaderEpoch + (leader === undefined ? 0 : 1))
      yield `leader epoch ${before.leaderEpoch} before`
    if (reason === undefined) yield 'a change without a reason'
    if ((leader === undefined || leader === -1) !== (election === undefined)) yield `election ${election} of ${leader}`
    if (election === 'unclean') {
      const isRequested = this.#request?.kind === 'electLeaders' && this.#request.election === 'unclean'
      const setting =
        image.configs.get(`topic/${name}`)?.get('unclean.leader.election.enable') ??
        image.configs.get('broker/')?.get('unclean.leader.election.enable')
      if (!isRequested && setting !== 'true') yield 'an unclean election that was neither requested nor configured'
    }
    if (election === 'lastKnown' && (before.isr.length > 0 || before.elr.length > 0))
      yield 'the last known leader was elected although the ISR or ELR had members'
  }
}

/** The minimum ISR for acks=all, which does not count replicas that are being added. */
function effectiveMinIsr({ replicas, addingReplicas }: PartitionImage, configured: number): number {
  return Math.min(configured, replicas.length - addingReplicas.length)
}

/** Yields the leader, ISR and ELR invariants that a partition violates. */
export function* partitionViolations(
  image: MetadataImage,
  partition: PartitionImage,
  floor: number,
  hasElr: boolean,
): Generator<string> {
  const { leader, isr, elr, lastKnownElr } = partition
  const lives = (id: number): boolean => image.brokers.get(id)?.fenced === false
  const mayLead = (id: number): boolean => lives(id) && image.brokers.get(id)?.isShuttingDown === false
  const isFull = (id: number): boolean => image.brokers.get(id)?.isDiskFull === true
  if (leader !== -1 && !lives(leader)) yield 'the leader is fenced'
  if (leader === -1 && [...isr, ...elr].some(mayLead)) yield 'a replica could lead, but the partition has no leader'
  if (isr.some((id) => !lives(id)) && (hasElr || isr.length > 1)) yield 'a fenced broker is in the ISR'
  if (isr.some((id) => mayLead(id) && !isFull(id)) && isr.some((id) => mayLead(id) && isFull(id)))
    yield 'a broker with a full disk is in the ISR beside an active one'
  if (leader !== -1 && isr.length >= effectiveMinIsr(partition, floor) && elr.length > 0)
    yield 'the ELR is not empty although the ISR is large enough'
  if (leader !== -1 && lastKnownElr.length > 0) yield 'a last known leader is recorded although there is a leader'
  if (!hasElr && elr.length + lastKnownElr.length > 0) yield 'the ELR is not empty although the feature is disabled'
}
