/**
 * Random histories of a cluster: requests of every kind, and brokers that die, return with or without their logs, are
 * replaced, run out of space and shut down. At all times ISR and ELR members have all acknowledged records, leaders
 * are alive and in sync, replaying the records gives the same image, and requests without an effect write nothing.
 */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import type { Random } from '../../../lib/common/deps.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { activationRecords } from '../../../lib/node/controller/activation.ts'
import { decide } from '../../../lib/node/controller/decide.ts'
import type { DecidedRequest } from '../../../lib/node/controller/requests.ts'
import { emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { imageOf, replay } from '../../../lib/node/metadata/replay.ts'
import { imageProblems, snapshotRecords } from '../../../lib/node/metadata/snapshot.ts'
import { decodeRecords, encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { chooseSeed, rounds, seeded, type Seeded } from '../../support/seed.ts'
import { Holders } from './holders.ts'
import { randomRequest } from './random-request.ts'
import { complete } from '../../../lib/common/steps.ts'

const isMap = (value: unknown): value is ReadonlyMap<unknown, unknown> =>
  typeof value === 'object' && value !== null && 'entries' in value && !Array.isArray(value)

const byKey = ([a], [b]): number => (a < b ? -1 : 1)

/** Sorts maps and objects, whose order does not matter. */
function canonical(_key: string, value: unknown): unknown {
  if (isMap(value)) return [...value].sort(byKey)
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).sort(byKey))
    : value
}

const text = (image: MetadataImage): string => JSON.stringify(image, canonical)

/** Whether the same request has no effect if it is repeated immediately. */
function isIdempotent(request: DecidedRequest): boolean {
  switch (request.kind) {
    case 'registerBroker':
    case 'fenceBroker':
    case 'electLeaders':
    case 'updateFeatures':
    case 'alterConfigs':
    case 'balanceLeaders':
    case 'alterPartitionReassignments':
    case 'raiseReplicas':
    case 'reportLogs':
    case 'compareLogs':
    case 'listFaults':
    case 'replaceSlowLeader':
    case 'challengeLeader':
    case 'resignReplicas':
    case 'raiseLeaderEpochs':
    case 'createAcls':
    case 'deleteAcls':
    case 'alterQuotas':
      return true
    case 'brokerHeartbeat':
      return !request.wantShutDown
    case 'createTopics':
      return request.topics.every(({ topicId }) => topicId !== undefined)
    case 'deleteTopics':
    case 'createPartitions':
    case 'allocateProducerIds':
    case 'unregisterBroker':
    case 'alterPartition':
    case 'alterCredentials':
      return false
  }
}

class History {
  readonly #random: Seeded
  readonly #config = configOf({
    'num.partitions': '3',
    'default.replication.factor': '2',
    'leader.imbalance.per.broker.percentage': '0',
  })
  readonly #deps: Random
  image: MetadataImage = emptyImage
  /** The image replayed from encoded records. */
  #replica: MetadataImage = emptyImage
  readonly kinds = new Map<string, number>()
  readonly #holders: Holders

  constructor(random: Seeded, hasElr: boolean) {
    this.#random = random
    this.#holders = new Holders(this.#config, hasElr)
    this.#deps = { below: (bound) => random.below(bound), uuid: () => random.bytes(16).toString('base64url') }
    const levels = [
      ['metadata.version', 28],
      ['eligible.leader.replicas.version', hasElr ? 1 : 0],
    ] as const
    this.#append([
      ...complete(activationRecords(this.image, this.#config)),
      ...levels.map(([name, level]) => ({ type: 'featureLevel', name, level }) as const),
    ])
  }

  #append(records: readonly MetadataRecord[]): void {
    this.image = replay(this.image, [{ epoch: 1, records }]).image
    this.#replica = replay(this.#replica, [{ epoch: 1, records: decodeRecords(encodeRecords(records)) }]).image
    for (const problem of [...complete(imageProblems(this.image)), ...this.#holders.problems(this.image, records)])
      throw new Error(problem)
  }

  #decide(request: DecidedRequest): readonly MetadataRecord[] {
    const session = (): 'connected' | 'disconnected' | 'expired' =>
      this.#random.pick(['connected', 'disconnected', 'expired'])
    const before = text(this.image)
    this.#holders.beforeDecision(this.image, request)
    const { records, atomic, parts } = complete(
      decide(this.image, request, {
        config: this.#config,
        random: this.#deps,
        session,
        reportsOf: () => ({ waitedMs: Infinity, logOf: () => undefined }),
      }),
    )
    if (text(this.image) !== before) throw new Error('a decision changed its input image')
    const anywhere = (): readonly number[] => records.map((_, at) => at)
    const splits = (atomic ? (parts ?? []) : anywhere()).filter((at) => at > 0 && this.#random.below(3) > 0)
    const ends = [...splits, records.length]
    for (const [i, end] of ends.entries()) if (end > 0) this.#append(records.slice(ends[i - 1] ?? 0, end))
    return records
  }

  get elections(): ReadonlyMap<string, number> {
    return this.#holders.elections
  }

  /** Decides a random request, and sometimes lets a new controller take over. */
  step(): void {
    const request = randomRequest(this.image, this.#random)
    try {
      const records = this.#decide(request)
      const kind = `${request.kind}${records.length > 0 ? '' : ' for nothing'}`
      this.kinds.set(kind, (this.kinds.get(kind) ?? 0) + 1)
      const again = isIdempotent(request) ? this.#decide(request) : []
      if (again.length > 0) throw new Error(`repeated, ${JSON.stringify(request)} writes ${JSON.stringify(again)}`)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
    }
    if (complete(activationRecords(this.image, this.#config)).length > 0)
      throw new Error('a new controller has to complete a decision')
  }

  check(): void {
    if (text(this.#replica) !== text(this.image))
      throw new Error('replaying the encoded records gives a different image')
    const restored = complete(
      imageOf(decodeRecords(encodeRecords(snapshotRecords(this.image))), this.image.endOffset, this.image.epoch),
    )
    if (text(restored) !== text(this.image)) throw new Error('restoring a snapshot gives a different image')
  }
}

t.test('controller invariants hold in random histories', (t) => {
  const seed = chooseSeed()
  const command = `SEED=${seed}`
  t.comment(`seed ${seed}; again: ${command}`)
  const random = seeded(seed)
  const kinds = new Map<string, number>()
  const elections = new Map<string, number>()
  for (let run = 0; run < rounds(40); run++) {
    const history = new History(random, run % 8 > 0)
    let step = 0
    try {
      for (; step < 150; step++) history.step()
      history.check()
    } catch (error) {
      t.fail(`run ${run}, step ${step}: ${String(error)}; again: ${command}`)
      break
    }
    for (const [election, times] of history.elections) elections.set(election, (elections.get(election) ?? 0) + times)
    for (const [kind, times] of history.kinds) kinds.set(kind, (kinds.get(kind) ?? 0) + times)
  }
  t.comment(
    [...kinds]
      .sort()
      .map(([kind, times]) => `${kind} ${times}`)
      .join(', '),
  )
  t.not(kinds.size, 0, 'requests were decided')
  if (rounds(40) < 40) return t.end()
  const wanted = [
    'createTopics',
    'deleteTopics',
    'createPartitions',
    'alterConfigs',
    'allocateProducerIds',
    'registerBroker',
    'unregisterBroker',
    'brokerHeartbeat',
    'fenceBroker',
    'alterPartition',
    'electLeaders',
    'balanceLeaders',
    'alterPartitionReassignments',
    'raiseReplicas',
    'updateFeatures',
  ]
  t.comment(
    [...elections]
      .sort()
      .map(([election, times]) => `${election} ${times}`)
      .join(', '),
  )
  t.strictSame(
    ['inSync', 'eligible', 'unclean', 'emptyIsr'].filter((what) => (elections.get(what) ?? 0) < 1),
    [],
    'every kind of election occurred',
  )
  t.strictSame(
    wanted.filter((kind) => !kinds.has(kind) && !kinds.has(`${kind} for nothing`)),
    [],
    'every kind of request was decided',
  )
  t.end()
})
