/**
 * Crosses every kind of problem and of rejection with every type of group, on the rules alone. No blocked group may be
 * called healthy, and no running client may be called stopped.
 */
import t from 'tap'
import { problemReach } from '../../../lib/client/explain/cluster-rules.ts'
import { nextProgress, rateGroup } from '../../../lib/client/explain/group-status.ts'
import { findingsOf, type ObservedGroup, withPartitionsOf } from '../../../lib/client/explain/observed-group.ts'
import { rejectionReasons } from '../../../lib/common/client-rejections.ts'
import {
  groupId,
  type GroupType,
  groupTypes,
  leader,
  member,
  observe,
  stalledMs,
  topic,
  withPartitions,
  withRejection,
} from './observed-groups.ts'

/** The causes that call a client stopped. */
const stoppedCauses = ['dead member', 'handler stuck', 'no members', 'member does not commit', 'partition not fetched']

interface Expectation {
  /** A cause that the diagnosis of a blocked group must name. Without it, the group is working. */
  readonly cause?: string
  /** Whether the cluster knows for certain why the group is blocked, so that it must not blame the client. */
  readonly isCertain?: boolean
}

/** Returns what is wrong with the diagnosis. */
function faultsOf(label: string, observed: ObservedGroup, { cause, isCertain }: Expectation, problems = []): string[] {
  const { lag, at } = observed
  const findings = findingsOf(observed, problems)
  const { status } = rateGroup(lag, nextProgress(undefined, lag, at), null, at, findings)
  const isRight =
    cause === undefined
      ? findings.every(({ health }) => health !== 'unhealthy')
      : status !== 'healthy' &&
        findings.every((one) => one.cause !== 'none' && !(isCertain === true && stoppedCauses.includes(one.cause))) &&
        findings.some((one) => one.cause === cause)
  return isRight ? [] : [`${lag.group.type}, ${label}: ${findings.map((one) => `${one.health} ${one.cause}`).join()}`]
}

const withKnown = (observed: ObservedGroup, changes: object) => ({
  ...observed,
  known: { ...observed.known, ...changes },
})
const withoutOffsets = { start: null, end: null, lastStable: null, unread: null, lag: null, activity: null }

/** The ways in which a problem blocks a group. */
const effects = {
  stall: { cause: 'node problem', apply: (group) => group },
  silentLeader: { cause: 'node problem', isCertain: true, apply: (group) => withPartitions(group, withoutOffsets) },
  unobservedLeader: { cause: 'undetermined', isCertain: true, apply: (group) => withPartitions(group, withoutOffsets) },
  noLeader: {
    cause: 'no leader',
    isCertain: true,
    apply: (group) => withPartitions(group, { ...withoutOffsets, leader: -1, isr: [] }),
  },
  // The high watermark stalls, so the group has consumed all that it can see.
  belowMinimum: {
    cause: 'too few replicas in sync',
    isCertain: true,
    apply: (group) => withPartitions(group, { isr: [leader], committed: 336, end: 336, lag: 0, unread: null }),
  },
  noCoordinator: {
    cause: 'coordinator unavailable',
    isCertain: true,
    apply: (group) => withKnown(group, { coordinators: [{ ...group.known.coordinators[0], isr: [leader] }] }),
  },
  unreadable: {
    cause: 'unreadable records',
    isCertain: true,
    apply: (group) =>
      withKnown(group, {
        unreadable: group.lag.partitions.map((one) => ({
          ...one,
          offset: one.committed,
          error: 'KAFKA_STORAGE_ERROR',
        })),
      }),
  },
}

const lostNode = ['silentLeader', 'noLeader', 'belowMinimum', 'noCoordinator']
const effectsByProblem = {
  noController: ['stall', 'silentLeader'],
  clusterMismatch: ['stall', ...lostNode],
  fork: lostNode,
  dead: lostNode,
  unresponsive: ['stall', ...lostNode],
  diskFull: ['stall', 'belowMinimum', 'noCoordinator'],
  missingFiles: ['stall', 'unreadable'],
  corruptLogs: ['stall', 'unreadable'],
  readErrors: ['stall', 'unreadable'],
  fenced: lostNode,
  slowNode: ['stall', ...lostNode],
  badLink: ['stall', 'belowMinimum', 'noCoordinator'],
  injectedFault: ['stall', ...lostNode],
  offline: ['noLeader'],
  underMinIsr: ['belowMinimum', 'noCoordinator'],
  underReplicated: [],
  unobserved: ['unobservedLeader'],
  // The command warns about it, which test/tools/cli/clients/connections.long.test.ts checks.
  mixedBootstrap: [],
}

for (const kind of Object.keys(problemReach))
  t.test(`the problem ${kind}`, async (t) => {
    const problems = [{ kind, nodes: [leader], summary: kind, message: kind, command: null }]
    const faults = groupTypes.flatMap((type) => [
      ...faultsOf('working', withPartitions(observe(type, 'working'), { isr: [1, 2] }), {}, problems),
      ...effectsByProblem[kind].flatMap((name) =>
        faultsOf(name, effects[name].apply(observe(type, 'stalled')), effects[name], problems),
      ),
    ])
    t.strictSame(faults, [])
  })

const joins = { classic: 'JoinGroup', consumer: 'ConsumerGroupHeartbeat', share: 'ShareGroupHeartbeat' }
const commits = { classic: 'OffsetCommit', consumer: 'OffsetCommit', share: 'ShareAcknowledge' }
const fetches = { classic: 'Fetch', consumer: 'Fetch', share: 'ShareFetch' }
const ownGroup = { resourceType: 'group', resourceName: groupId }
const ownTopic = { resourceType: 'topic', resourceName: topic }

/** `explains` lists the states of a group for which the rejection is a certain cause. */
const ofConnection = { api: '' }
const beforeRequest = { api: '', clientId: '' }
const ofWrite = { api: 'Produce', resourceType: 'topic', resourceName: 'output' }
const ofJoin = { apis: joins, ...ownGroup, explains: ['abandoned'] }
const ofCommit = { apis: commits, ...ownGroup, explains: ['stalled', 'abandoned'] }
const denied = { cause: 'not allowed', detail: 'read', explains: ['stalled', 'abandoned'] }
const requestsByReason = {
  unsupportedVersion: { apis: fetches, explains: ['stalled', 'abandoned'] },
  invalidRequest: ofConnection,
  oversizedRequest: ofConnection,
  wrongProtocol: beforeRequest,
  tlsHandshake: beforeRequest,
  failedAuthentication: ofConnection,
  connectionLimit: beforeRequest,
  stalledClient: ofConnection,
  TOPIC_AUTHORIZATION_FAILED: { apis: fetches, ...ownTopic, ...denied },
  GROUP_AUTHORIZATION_FAILED: { apis: joins, ...ownGroup, ...denied },
  CLUSTER_AUTHORIZATION_FAILED: {
    ...{ api: 'InitProducerId', resourceType: 'cluster', resourceName: 'kafka-cluster' },
    ...{ cause: 'not allowed', detail: 'idempotentWrite' },
  },
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: {
    ...{ api: 'InitProducerId', resourceType: 'transactionalId', resourceName: 'output' },
    ...{ cause: 'not allowed', detail: 'write' },
  },
  MESSAGE_TOO_LARGE: ofWrite,
  INVALID_RECORD: ofWrite,
  CORRUPT_MESSAGE: ofWrite,
  INVALID_TIMESTAMP: ofWrite,
  UNSUPPORTED_COMPRESSION_TYPE: { apis: fetches, ...ownTopic, explains: ['stalled', 'abandoned'] },
  INVALID_REQUIRED_ACKS: ofWrite,
  POLICY_VIOLATION: ofWrite,
  INVALID_TRANSACTION_TIMEOUT: { api: 'InitProducerId' },
  INCONSISTENT_GROUP_PROTOCOL: ofJoin,
  UNSUPPORTED_ASSIGNOR: ofJoin,
  INVALID_SESSION_TIMEOUT: ofJoin,
  GROUP_MAX_SIZE_REACHED: ofJoin,
  FENCED_INSTANCE_ID: ofCommit,
  UNRELEASED_INSTANCE_ID: ofJoin,
  INVALID_REGULAR_EXPRESSION: ofJoin,
  OFFSET_METADATA_TOO_LARGE: ofCommit,
  NOT_ENOUGH_REPLICAS: ofWrite,
  KAFKA_STORAGE_ERROR: { apis: fetches, ...ownTopic, cause: 'unreadable records', explains: ['stalled', 'abandoned'] },
}

function rejectionOf(reason: string, type: GroupType, firstAgoMs: number, agoMs: number) {
  const { apis, ...request } = requestsByReason[reason]
  const client = { clientId: member.clientId, host: member.clientHost.slice(1), principal: 'User:app' }
  const defaults = { api: apis?.[type], resourceType: '', resourceName: '', detail: '' }
  return { ...client, ...defaults, ...request, reason, count: 20, firstAgoMs, agoMs }
}

for (const reason of Object.keys(rejectionReasons))
  t.test(`the rejection ${reason}`, async (t) => {
    const { cause = 'requests rejected', explains = [] } = requestsByReason[reason]
    const faults = groupTypes.flatMap((type) => {
      const working = observe(type, 'working')
      // A denial with the member's own id and address cannot be told from a denial of the member.
      const other = {
        ...rejectionOf(reason, type, stalledMs, 500),
        ...(cause === 'not allowed' && { clientId: 'other' }),
      }
      return [
        ...faultsOf('another client is rejected', withRejection(working, other), {}),
        ...faultsOf('recovered', withRejection(working, rejectionOf(reason, type, stalledMs, 20_000)), {}),
        ...['stalled', 'abandoned'].flatMap((state) => {
          const observed = withRejection(observe(type, state), rejectionOf(reason, type, stalledMs - 1000, 500))
          return faultsOf(state, observed, { cause, isCertain: explains.includes(state) })
        }),
      ]
    })
    t.strictSame(faults, [])
  })

t.test('on nodes that do not report users, a denial blocks only a share group that has stopped fetching', async (t) => {
  const faults = Object.entries({ working: {}, stalled: { cause: 'not allowed' } }).flatMap(([state, expected]) => {
    const denial = rejectionOf('TOPIC_AUTHORIZATION_FAILED', 'share', stalledMs, 500)
    const observed = withRejection(observe('share', state), denial)
    return faultsOf(state, withKnown(observed, { clients: { ...observed.known.clients, lacksUsers: true } }), expected)
  })
  t.strictSame(faults, [])
})

t.test('a group without members and committed offsets has the partitions of its history', async (t) => {
  const observed = withPartitions(observe('classic', 'abandoned'), { committed: null, commits: [] })
  const lag = withPartitionsOf(observed.evidence, { ...observed.lag, partitions: [] })
  const rejected = withRejection({ ...observed, lag }, rejectionOf('KAFKA_STORAGE_ERROR', 'classic', 5000, 500))
  t.strictSame(faultsOf('between restarts', rejected, effects.unreadable), [])
})

t.test('a name that a client has chosen forges no line, and widens no grant', async (t) => {
  const findingFor = (name: string, others = {}) => {
    const observed = observe('share', 'abandoned')
    const lag = { ...observed.lag, group: { ...observed.lag.group, groupId: name } }
    const denial = { ...rejectionOf('GROUP_AUTHORIZATION_FAILED', 'share', 500, 500), resourceName: name, ...others }
    return findingsOf(withRejection({ ...observed, lag }, denial), [])[0]
  }
  const { sentences, observations } = findingFor('a\nb', { clientId: 'c\u001b' })
  t.strictSame(sentences, ['A client of a\\nb is missing a permission: user "app" may not read group "a\\nb".'])
  t.strictSame(observations, ['c\\u001B (127.0.0.1) was last denied 500 ms ago.'])
  const commandsFor = (name: string, others?: object) => findingFor(name, others).remedies.map(({ command }) => command)
  for (const name of ['*', 'a*', '--all', 'a\nb']) t.strictSame(commandsFor(name), [], JSON.stringify(name))
  t.strictSame(commandsFor('50%'), ['samsa acl allow app to read group 50%'])
  t.strictSame(commandsFor('a', { principal: 'User:everyone' }), ['samsa acl allow User:everyone to read group a'])
  t.strictSame(commandsFor('a', { principal: 'User:*' }), ['samsa acl allow USER to read group a'])
})
