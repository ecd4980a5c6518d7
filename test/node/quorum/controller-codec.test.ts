/** All controller requests and responses survive a round trip; malformed ones are rejected. */
import t from 'tap'
import { ApiError, errorTable } from '../../../lib/common/errors.ts'
import { message, uint32 } from '../../../lib/common/message.ts'
import type { ItemError } from '../../../lib/node/controller/item-error.ts'
import {
  controllerApis,
  type ControllerRequest,
  type ControllerResponses,
  type CreatedTopic,
} from '../../../lib/node/controller/requests.ts'
import {
  decodeOutcome,
  decodeRequest,
  encodeOutcome,
  encodeRequest,
  type RequestOutcome,
  requestKinds,
} from '../../../lib/node/quorum/controller-codec.ts'
import { MalformedMessageError, messageCodec } from '../../../lib/node/rpc/message-codec.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { randomAcl, randomCredential, randomFilter } from '../metadata/security.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'

type Kind = ControllerRequest['kind']
const seed = chooseSeed()
const random = seeded(seed)

const text = (): string =>
  random.pick(['', 'a', 'ü€𝄞', '__proto__', 'x'.repeat(300), random.bytes(6).toString('base64url')])
const int = (): number => random.pick([0, 1, -1, 7, 2147483647, -2147483648, random.below(1000)])
const long = (): number => random.pick([0, -1, 1, 2 ** 31, 2 ** 40, Number.MAX_SAFE_INTEGER, random.below(1e6)])
const flag = (): boolean => random.below(2) === 0
const list = <T>(of: () => T): T[] => Array.from({ length: random.below(4) }, of)
const maybe = <T>(of: () => T): T | undefined => (flag() ? undefined : of())
const orNull = <T>(of: () => T): T | null => (flag() ? null : of())
const failed = (): ItemError | undefined => maybe(() => ({ error: random.pick(errorTable()).name, message: text() }))
const resourceType = (): 'topic' | 'broker' | 'group' => random.pick(['topic', 'broker', 'group'])
const voter = () => ({ id: int(), directoryId: text(), address: text() })
const replica = () => ({
  id: int(),
  directoryId: text(),
  logEndOffset: long(),
  lastFetchTimestamp: long(),
  lastCaughtUpTimestamp: long(),
})
const created = (): CreatedTopic => {
  const why = failed()
  return why === undefined
    ? { name: text(), topicId: text(), partitions: int(), replicationFactor: int() }
    : { name: text(), failed: why }
}

const entity = () =>
  random.pick([{ user: text() }, { clientId: null }, { user: null, clientId: text() }, { ip: text() }])

const requests: { readonly [K in Kind]: () => Omit<Extract<ControllerRequest, { kind: K }>, 'kind'> } = {
  createTopics: () => ({
    topics: list(() => ({
      name: text(),
      topicId: maybe(text),
      partitions: int(),
      replicationFactor: int(),
      assignments: list(() => ({ partition: int(), replicas: list(int) })),
      configs: list(() => ({ name: text(), value: orNull(text) })),
    })),
    validateOnly: flag(),
  }),
  deleteTopics: () => ({ topicIds: list(text) }),
  createPartitions: () => ({
    topics: list(() => ({ name: text(), count: int(), assignments: orNull(() => list(() => list(int))) })),
    validateOnly: flag(),
  }),
  alterConfigs: () => ({
    resources: list(() => ({
      resourceType: resourceType(),
      resourceName: text(),
      changes: list(() => ({
        name: text(),
        operation: random.pick(['set', 'delete', 'append', 'subtract'] as const),
        value: orNull(text),
      })),
    })),
    replace: flag(),
    validateOnly: flag(),
  }),
  allocateProducerIds: () => ({ brokerId: int(), brokerEpoch: long() }),
  registerBroker: () => ({
    brokerId: int(),
    incarnationId: text(),
    directoryId: text(),
    rack: maybe(text),
    endpoints: list(() => ({ listener: text(), host: text(), port: random.below(65536) })),
    keptLogs: flag(),
    isOutdated: maybe(flag),
    returned: maybe(() => list(() => ({ topicId: text(), partition: int() }))),
  }),
  unregisterBroker: () => ({ brokerId: int() }),
  brokerHeartbeat: () => ({
    brokerId: int(),
    brokerEpoch: long(),
    metadataEndOffset: long(),
    corrupt: flag() ? undefined : { logs: [{ topicId: 'a', partition: 3 }] },
    verdicts: flag() ? undefined : { own: 'slow', slowPeers: list(int), goodPeers: list(int), recovered: list(int) },
    wantFence: flag(),
    wantShutDown: flag(),
    isDiskFull: flag(),
  }),
  fenceBroker: () => ({
    brokerId: int(),
    brokerEpoch: long(),
    reason: random.pick(['sessionTimeout', 'connectionLost', 'shutDown', 'asked'] as const),
  }),
  alterPartition: () => ({
    brokerId: int(),
    brokerEpoch: long(),
    partitions: list(() => ({
      topicId: text(),
      partition: int(),
      leaderEpoch: int(),
      partitionEpoch: int(),
      isr: list(() => ({ id: int(), brokerEpoch: long() })),
    })),
  }),
  electLeaders: () => ({
    election: random.pick(['preferred', 'unclean'] as const),
    partitions: orNull(() => list(() => ({ topic: text(), partition: int() }))),
  }),
  reportLogs: () => ({
    brokerId: int(),
    brokerEpoch: long(),
    logs: list(() => ({
      topicId: text(),
      partition: int(),
      leaderEpoch: int(),
      logEndOffset: long(),
      highWatermark: long(),
      epochs: list(() => ({ epoch: int(), startOffset: long() })),
      isDamaged: flag(),
      corrupt: flag() ? undefined : { ranges: [{ from: 3, to: 2 ** 40 }] },
    })),
  }),
  compareLogs: () => ({}),
  replaceSlowLeader: () => ({ brokerId: int() }),
  raiseLeaderEpochs: () => ({
    brokerId: 2,
    brokerEpoch: 17,
    partitions: [{ topicId: 'topic', partition: 3, leaderEpoch: 9 }],
  }),
  reportFork: () => ({ brokerId: 2, message: text() }),
  listForks: () => ({}),
  listFaults: () => ({}),
  resignReplicas: () => ({
    brokerId: 2,
    brokerEpoch: 17,
    replicas: [true, false].map((isWritable) => ({
      topicId: 'topic',
      partition: 3,
      partitionEpoch: 9,
      isWritable,
      needsNewCopy: flag(),
    })),
  }),
  challengeLeader: () => ({
    brokerId: int(),
    brokerEpoch: long(),
    challenge: { topicId: text(), partition: int(), leaderEpoch: int(), partitionEpoch: int(), isCommitted: flag() },
  }),
  balanceLeaders: () => ({}),
  alterPartitionReassignments: () => ({
    partitions: list(() => ({ topic: text(), partition: int(), replicas: orNull(() => list(int)) })),
    allowReplicationFactorChange: flag(),
  }),
  raiseReplicas: () => ({ topic: text(), replicationFactor: int() }),
  updateFeatures: () => ({
    updates: list(() => ({
      name: text(),
      level: int(),
      upgradeType: random.pick(['upgrade', 'safeDowngrade', 'unsafeDowngrade'] as const),
    })),
    validateOnly: flag(),
  }),
  describeQuorum: () => ({}),
  addVoter: () => ({ voter: voter() }),
  removeVoter: () => ({ id: int(), directoryId: text() }),
  updateVoter: () => ({ voter: voter() }),
  transferLeadership: () => ({ id: int() }),
  countChanges: () => ({ scope: text(), limit: random.below(100) / 8, partitions: list(int), refuses: flag() }),
  createAcls: () => ({ acls: list(() => randomAcl(random)) }),
  deleteAcls: () => ({ filters: list(() => randomFilter(random)) }),
  alterCredentials: () => ({
    deletions: list(() => ({ user: text(), mechanism: 'SCRAM-SHA-256' as const })),
    upsertions: list(() => randomCredential(random)),
  }),
  alterQuotas: () => ({
    changes: list(() => ({ entity: entity(), key: text(), value: orNull(() => random.below(1000) / 8) })),
  }),
}

const responses: { readonly [K in Kind]: () => ControllerResponses[K] } = {
  createTopics: () => ({ topics: list(created) }),
  deleteTopics: () => ({ topics: list(() => ({ topicId: text(), failed: failed() })) }),
  createPartitions: () => ({ topics: list(() => ({ name: text(), failed: failed() })) }),
  alterConfigs: () => ({
    resources: list(() => ({ resourceType: resourceType(), resourceName: text(), failed: failed() })),
  }),
  allocateProducerIds: () => ({ first: long(), count: int() }),
  registerBroker: () => ({ brokerEpoch: long() }),
  unregisterBroker: () => ({}),
  brokerHeartbeat: () => ({
    isFenced: flag(),
    isCaughtUp: flag(),
    shouldShutDown: flag(),
    handoverEndOffset: flag() ? undefined : long(),
    leaseEndOffset: flag() ? undefined : long(),
    committedEndOffset: flag() ? undefined : long(),
  }),
  fenceBroker: () => ({}),
  alterPartition: () => ({ partitions: list(() => ({ topicId: text(), partition: int(), failed: failed() })) }),
  electLeaders: () => ({ partitions: list(() => ({ topic: text(), partition: int(), failed: failed() })) }),
  balanceLeaders: () => ({}),
  alterPartitionReassignments: () => ({
    partitions: list(() => ({ topic: text(), partition: int(), failed: failed() })),
  }),
  raiseReplicas: () => ({}),
  reportLogs: () => ({}),
  compareLogs: () => ({}),
  replaceSlowLeader: () => ({}),
  challengeLeader: () => ({ failed: failed() }),
  resignReplicas: () => ({}),
  raiseLeaderEpochs: () => ({}),
  reportFork: () => ({}),
  listFaults: () => ({ faults: list(() => ({ nodes: list(int) })) }),
  listForks: () => ({ forks: list(() => ({ nodeId: 2, message: text() })) }),
  updateFeatures: () => ({ features: list(() => ({ name: text(), failed: failed() })) }),
  describeQuorum: () => ({
    leaderId: int(),
    leaderEpoch: long(),
    highWatermark: long(),
    voters: list(() => ({ ...replica(), address: text() })),
    observers: list(replica),
  }),
  addVoter: () => ({}),
  removeVoter: () => ({}),
  updateVoter: () => ({}),
  transferLeadership: () => ({ leaderId: int(), leaderEpoch: long() }),
  countChanges: () => ({ accepted: list(flag), pauseMs: random.below(2 ** 31) }),
  createAcls: () => ({}),
  deleteAcls: () => ({ deleted: list(() => list(() => randomAcl(random))) }),
  alterCredentials: () => ({ users: list(() => ({ user: text(), failed: failed() })) }),
  alterQuotas: () => ({}),
}

/** A request or a response with nothing but its first field. */
const oneNumber = messageCodec(message({ number: [1, uint32] }))
const withoutVoter = messageCodec(message({ addVoter: [controllerApis.addVoter.number, message({})] }))

t.test('every kind of request and response survives a round trip', (t) => {
  t.strictSame([...requestKinds].sort(), Object.keys(requests).sort())
  for (const kind of requestKinds) {
    for (let run = 0; run < 60; run++) {
      const request = { ...requests[kind](), kind } as ControllerRequest
      const history = { epochs: [{ epoch: 3, startOffset: 5, id: 9 }], committedEnd: 6 }
      const permissions = [{ operation: 'alter', type: 'topic', name: `topic-${run}` }]
      const access = {
        principal: 'User:bob',
        host: '::1',
        permissions,
        allowsWithoutAcls: true,
        isStoredUser: true,
        credentialVersion: run % 3 === 0 ? 'v' : undefined,
        loginOffset: run % 3 === 1 ? run : undefined,
      }
      const change =
        run % 2 === 0
          ? undefined
          : { epoch: 3, call: { id: 'call', attempt: run }, access, isSideEffect: run % 3 === 0 }
      t.strictSame(
        decodeRequest(encodeRequest(request, 1234.2, 7, history, change)),
        { request, timeoutMs: 1235, number: 7, history, change },
        kind,
      )
      const outcome = { kind: 'answered', response: responses[kind](), endOffset: random.below(1e9) } as RequestOutcome
      t.strictSame(decodeOutcome(kind, encodeOutcome(kind, outcome)), outcome, kind)
    }
  }
  t.end()
})

t.test('errors and unknown outcomes survive a round trip', (t) => {
  const refused = decodeOutcome(
    'createTopics',
    encodeOutcome('createTopics', { kind: 'refused', error: new ApiError('DUPLICATE_VOTER', 'why'), endOffset: 7 }),
  )
  assertMatch(t, refused, { kind: 'refused', endOffset: 7, error: { error: 'DUPLICATE_VOTER', message: 'why' } })
  for (const kind of ['notActive', 'unknown'] as const)
    t.strictSame(decodeOutcome('addVoter', encodeOutcome('addVoter', { kind })), { kind })
  t.equal(decodeRequest(oneNumber.encode({ number: 5 })).request, undefined, 'a kind of a later release')
  t.end()
})

t.test('malformed messages are rejected', (t) => {
  const malformed = (what: string, decode: () => unknown): void =>
    void assertThrows(t, decode, MalformedMessageError, what)
  malformed('another kind', () =>
    decodeOutcome('addVoter', encodeOutcome('removeVoter', { kind: 'answered', response: {}, endOffset: 0 })),
  )
  malformed('no outcome', () => decodeOutcome('addVoter', oneNumber.encode({ number: 1 })))
  malformed('an election of an unknown type', () =>
    decodeRequest(encodeRequest({ kind: 'electLeaders', election: 'rigged' as 'unclean', partitions: null }, 1)),
  )
  malformed('a missing voter', () => decodeRequest(withoutVoter.encode({ addVoter: {} })))
  malformed('an epoch beyond the safe integers', () =>
    decodeRequest(encodeRequest({ kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 2 ** 60 }, 1)),
  )
  let refused = 0
  for (let run = 0; run < 20_000; run++) {
    const kind = random.pick(requestKinds)
    const good = encodeRequest({ ...requests[kind](), kind } as ControllerRequest, 1)
    const bytes = flag() ? random.bytes(random.below(40)) : Uint8Array.from(good)
    if (bytes.length > 0) bytes[random.below(bytes.length)] = random.below(256)
    try {
      decodeRequest(bytes.subarray(0, random.below(bytes.length + 1)))
      decodeOutcome(random.pick(requestKinds), bytes)
    } catch (error) {
      if (!(error instanceof MalformedMessageError)) throw error
      refused++
    }
  }
  t.comment(`${refused} of 20,000 damaged messages refused`)
  t.ok(refused > 1000)
  t.end()
})
