/** Sends changes to a cluster that has a rejecting firewall, or no quorum. */
import { createAcls, deleteAcls } from '../../../lib/client/admin/acls.ts'
import { beginCall } from '../../../lib/client/admin/changes.ts'
import { deleteTopics } from '../../../lib/client/admin/topics.ts'
import { deleteUser, setPassword } from '../../../lib/client/admin/users.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import { loginOf } from '../../../lib/client/sasl.ts'
import { parseAddress } from '../../../lib/common/address.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { errorsIn } from '../../support/response-errors.ts'
import { saslPort } from '../cluster.ts'
import { endAll } from '../faults/scene.ts'
import { securityConfigs } from '../plan.ts'
import { withClient, withCluster } from './default-cluster.ts'

const timeoutMs = 1000
const mechanism = 'SCRAM-SHA-256'

const topicOn = (name, brokerIds) => ({
  topics: [
    {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds }],
      configs: [{ name: 'min.insync.replicas', value: '1' }],
    },
  ],
  timeoutMs,
  validateOnly: false,
})
const retention = (resourceName, value) => ({
  resources: [{ resourceType: 2, resourceName, configs: [{ name: 'retention.ms', value, configOperation: 0 }] }],
  validateOnly: false,
})

async function write(connection, name) {
  const records = buildBatch([{ key: null, value: Buffer.alloc(1), timestamp: 0 }])
  const input = {
    transactionalId: null,
    acks: -1,
    timeoutMs,
    topicData: [{ name, partitionData: [{ index: 0, records }] }],
  }
  const { responses } = await connection.request(api.produce, input, { maxVersion: 12 })
  return errorName(responses[0].partitionResponses[0].errorCode)
}

async function change(connection) {
  const { responses } = await connection.request(api.incrementalAlterConfigs, retention('topic-0', '777777'))
  return errorName(responses[0].errorCode)
}

async function deleteTopic(connection) {
  const request = { topics: [{ name: 'topic-0', topicId: zeroUuid }], topicNames: [], timeoutMs }
  return errorName((await connection.request(api.deleteTopics, request)).responses[0].errorCode)
}

async function createAutomatically(connection, options) {
  const request = { topics: [{ name: 'new', topicId: zeroUuid }], allowAutoTopicCreation: true }
  return errorName((await connection.request(api.metadata, request, options)).topics[0].errorCode)
}

const changes = { config: change, deletion: deleteTopic, 'automatic creation': createAutomatically }

const isChangedIn = ({ configs, topicsByName: topics }) =>
  configs.has('topic/topic-0') || !topics.has('topic-0') || topics.has('new')

const acl = {
  resourceType: 'topic',
  resourceName: '*',
  patternType: 'literal',
  principal: 'User:bob',
  host: '*',
  operation: 'all',
  permission: 'allow',
}
const password = (text) => ({ name: 'bob', password: text, salt: Buffer.from(text) })

function connectAsUser({ deps }, { id }) {
  const login = loginOf({ mechanism, username: 'bob', password: 'old' }, deps.random)
  const bootstrap = [{ host: '127.0.0.1', port: saslPort(id) }]
  return new Cluster({ bootstrap, requestTimeoutMs: 90_000 }, { ...deps, login }).anyBroker()
}

/** Each revocation, with an operation that it must stop. */
const revocations = {
  topic: [(admin) => deleteTopics(admin, ['lone'], 30_000), (connection) => write(connection, 'lone')],
  'topic, repeated': [
    async (admin) => {
      const request = { topics: [{ name: 'lone', topicId: zeroUuid }], topicNames: [], timeoutMs }
      const connect = async () =>
        new Cluster({ bootstrap: [parseAddress((await admin.anyBroker()).address)] }, admin.deps).anyBroker()
      void (await connect()).request(api.deleteTopics, request).catch(String)
      await admin.delay(20)
      await (await connect()).request(api.deleteTopics, request)
    },
    (connection) => write(connection, 'lone'),
  ],
  permission: [(admin) => deleteAcls(admin, [acl], 30_000), change],
  denial: [(admin) => createAcls(admin, [{ ...acl, permission: 'deny' }], 30_000), change],
  user: [(admin) => deleteUser(admin, { name: 'bob', mechanisms: [mechanism, 'SCRAM-SHA-512'] }, 30_000), change],
  password: [(admin) => setPassword(admin, password('new'), 30_000), change],
}

/**
 * Rejects the link between a broker and the controller, and revokes something `afterMs` later. Returns whether the
 * operation succeeded on that broker before the fault, and how often it did once the revocation had returned.
 */
export const revokeBehindFirewall = (seed, { revoked, through, afterMs }) =>
  withCluster(seed, { roles: 3, configs: securityConfigs }, (scenario) =>
    withClient(scenario, async (admin) => {
      const { nodes } = scenario.cluster
      const at = nodes[0].running.quorum.leader - 1
      const [controller, rejected, third] = [0, 1, 2].map((step) => nodes[(at + step) % 3])
      admin.anyBroker = () => admin.broker({ controller, third }[through].id)
      await (await admin.anyBroker()).request(api.createTopics, topicOn('lone', [rejected.id]))
      await createAcls(admin, [acl], 30_000)
      await setPassword(admin, password('old'), 30_000)
      const [revoke, operate] = revocations[revoked]
      const succeeds = async () => (await connectAsUser(admin, rejected).then(operate).catch(String)) === 'NONE'
      const before = await succeeds()
      scenario.world.network.reject(controller.machine, rejected.machine)
      scenario.world.network.reject(rejected.machine, controller.machine)
      await admin.delay(afterMs)
      await revoke(admin)
      const attempts = Array.from({ length: 12 }, (_, index) => admin.delay(index ** 2 * 20).then(succeeds))
      return { before, after: (await Promise.all(attempts)).filter(Boolean).length }
    }),
  )

/**
 * Breaks all links of a broker while its user makes a change, revokes something, and heals one or all links.
 * With `isLate`, the user connects only after the revocation. Returns the response, and whether the change took effect.
 */
export const holdChangeDuringRevocation = (seed, { fault, revoked, healed, configs = {}, kind = 'config', isLate }) =>
  withCluster(seed, { roles: 3, configs: { ...securityConfigs, ...configs } }, (scenario) =>
    withClient(scenario, async (admin) => {
      const { cluster, world } = scenario
      const at = cluster.nodes[0].running.quorum.leader - 1
      const [controller, rejected, third] = [0, 1, 2].map((step) => cluster.nodes[(at + step) % 3])
      admin.anyBroker = () => admin.broker(controller.id)
      await createAcls(admin, [acl], 30_000)
      await setPassword(admin, password('old'), 30_000)
      let connection = isLate ? undefined : await connectAsUser(admin, rejected)
      const [toThird, toController] = [third, controller].map(({ machine }) =>
        endAll([world.network[fault](machine, rejected.machine), world.network[fault](rejected.machine, machine)]),
      )
      await admin.delay(100)
      const begin = () => changes[kind](connection).catch(() => 'closed')
      let changing = isLate ? undefined : begin()
      await (revocations[revoked]?.[0](admin) ?? createAcls(admin, [{ ...acl, principal: 'User:eve' }], 30_000))
      connection ??= await connectAsUser(admin, rejected)
      changing ??= begin()
      // A short loss of packets leaves the connection open, so the first attempt is still delivered.
      await admin.delay(fault === 'cut' ? 0 : isLate ? 500 : 10_000)
      toThird()
      if (healed === 'all links') toController()
      const error = await changing
      await admin.delay(5000)
      return { error, isChanged: isChangedIn(controller.running.quorum.image) }
    }),
  )

/**
 * Cuts all replicas of a topic off from a dedicated controller, but not from a last broker, and deletes the topic.
 * If `isLastFenced`, that broker is down when the fault begins.
 * Returns the result of a write before the deletion, and the number of writes that were acknowledged after it.
 * With `deleted`, another topic of the same brokers is deleted instead.
 */
export const deleteBehindFault = (seed, { fault, replicas, isLastFenced, deleted = 'lone' }) =>
  withCluster(seed, { roles: [...Array(replicas + 1).fill('broker'), 'controller'] }, (scenario) =>
    withClient(scenario, async (admin) => {
      const { nodes } = scenario.cluster
      const [cutOff, [last, controller]] = [nodes.slice(0, replicas), nodes.slice(replicas)]
      admin.anyBroker = () => new Cluster({ bootstrap: [scenario.cluster.brokers[replicas]] }, admin.deps).anyBroker()
      const ids = cutOff.map(({ id }) => id)
      for (const name of ['lone', 'other'])
        await (await admin.anyBroker()).request(api.createTopics, topicOn(name, ids))
      const writer = () => new Cluster({ bootstrap: [scenario.cluster.brokers[0]] }, admin.deps).anyBroker()
      const attempt = () =>
        writer()
          .then((connection) => write(connection, 'lone'))
          .catch(String)
      await admin.delay(1000)
      const before = await attempt()
      if (isLastFenced) {
        await new Promise((resolve) => scenario.cluster.stop(last, resolve))
        await admin.delay(1000)
      }
      for (const { machine } of cutOff) {
        scenario.world.network[fault](machine, controller.machine)
        scenario.world.network[fault](controller.machine, machine)
      }
      if (isLastFenced) scenario.cluster.start(last)
      await admin.delay(isLastFenced ? 5000 : 300)
      await deleteTopics(admin, [deleted], 30_000)
      const attempts = Array.from({ length: 12 }, (_, index) => admin.delay(index ** 2 * 50).then(attempt))
      return { before, after: (await Promise.all(attempts)).filter((error) => error === 'NONE').length }
    }),
  )

const scram = { name: 'eve', mechanism: 1, iterations: 4096, salt: Buffer.alloc(16), saltedPassword: Buffer.alloc(32) }
const aclFields = { resourceType: 2, principal: 'User:eve', host: '*', operation: 3, permissionType: 3 }
const quota = {
  entity: [{ entityType: 'user', entityName: 'eve' }],
  ops: [{ key: 'producer_byte_rate', value: 1e6, remove: false }],
}

/** A request of each API that a broker forwards to the controller. None of them depends on another. */
const forwarded = {
  createTopics: topicOn('new', [1]),
  deleteTopics: { topics: [{ name: 'old', topicId: zeroUuid }], topicNames: [], timeoutMs },
  createPartitions: {
    topics: [{ name: 'grown', count: 2, assignments: [{ brokerIds: [1] }] }],
    timeoutMs,
    validateOnly: false,
  },
  alterConfigs: retention('grown', '555555'),
  incrementalAlterConfigs: retention('topic-0', '777777'),
  createAcls: { creations: [{ ...aclFields, resourceName: 'new', resourcePatternType: 3 }] },
  deleteAcls: {
    filters: [
      {
        resourceTypeFilter: 2,
        resourceNameFilter: 'none',
        patternTypeFilter: 3,
        principalFilter: null,
        hostFilter: null,
        operation: 1,
        permissionType: 1,
      },
    ],
  },
  alterClientQuotas: { entries: [quota], validateOnly: false },
  alterUserScramCredentials: { deletions: [], upsertions: [scram] },
  alterPartitionReassignments: {
    timeoutMs,
    topics: [{ name: 'grown', partitions: [{ partitionIndex: 0, replicas: [1] }] }],
  },
  electLeaders: { electionType: 1, topicPartitions: null, timeoutMs },
  updateFeatures: {
    timeoutMs,
    featureUpdates: [{ feature: 'transaction.version', maxVersionLevel: 1, upgradeType: 2 }],
  },
  unregisterBroker: { brokerId: 9 },
  addRaftVoter: {
    clusterId: null,
    timeoutMs,
    voterId: 9,
    voterDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAg',
    listeners: [{ name: 'CONTROLLER', host: '127.0.0.1', port: 9109 }],
  },
  removeRaftVoter: { clusterId: null, voterId: 9, voterDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAg' },
}

/** Runs `work` on node 1, whose fellow voters are down for `downMs`. */
const withoutQuorum = (seed, { downMs, configs }, work) =>
  withCluster(seed, { roles: 3, configs: { ...securityConfigs, ...configs } }, (scenario) =>
    withClient(scenario, async (client) => {
      const { cluster, world } = scenario
      const connect = () =>
        new Cluster({ bootstrap: [cluster.brokers[0]], requestTimeoutMs: 90_000 }, client.deps).anyBroker()
      for (const name of ['old', 'grown']) await (await connect()).request(api.createTopics, topicOn(name, [1]))
      await createAcls(client, [acl], 30_000)
      for (const node of cluster.nodes.slice(1)) {
        cluster.kill(node)
        world.events.after(downMs, () => cluster.start(node), node.machine.kernel)
      }
      await client.delay(3000)
      return work({ client, connect, node: cluster.nodes[0] })
    }),
  )

/** Sends every forwarded change without a quorum. Returns the errors of each, and the seconds that it has waited. */
export const changeWithoutQuorum = (seed, { downMs, isSamsa, configs }) =>
  withoutQuorum(seed, { downMs, configs }, async ({ client, connect }) => {
    const { clock } = client.deps
    const results = Object.entries(forwarded).map(async ([name, request]) => {
      const [connection, startedAt] = [await connect(), clock.monotonic()]
      const response = await (isSamsa ? beginCall(client)(connection) : connection).request(api[name], request)
      const errors = [...new Set(errorsIn(response))].filter((error) => error !== 'NONE')
      return [name, { errors, seconds: Math.round((clock.monotonic() - startedAt) / 1000) }]
    })
    return Object.fromEntries(await Promise.all(results))
  })

/** Leaves while a change waits for the quorum, and returns whether that change has taken effect afterwards. */
export const leaveWithoutQuorum = (seed, configs) =>
  withoutQuorum(seed, { downMs: 15_000, configs }, async ({ client, connect, node }) => {
    const connection = await connect()
    const changing = change(connection).catch(String)
    await client.delay(4000)
    connection.close()
    await changing
    await client.delay(30_000)
    const { leader, image } = node.running.quorum
    return { hasController: leader !== undefined, isChanged: image.configs.has('topic/topic-0') }
  })

/** Stops node 1 while a change waits for a controller or for a lease. Returns the response, and its delay. */
export const stopWhileWaiting = (seed, awaited) =>
  withCluster(seed, { roles: 3, configs: { 'broker.session.timeout.ms': '15000' } }, (scenario) =>
    withClient(scenario, async (client) => {
      const { cluster } = scenario
      const connection = await client.broker(1)
      for (const node of cluster.nodes.slice(awaited === 'controller' ? 1 : 2)) cluster.kill(node)
      await client.delay(3000)
      const request = { topics: [{ name: 'topic-0', topicId: zeroUuid }], topicNames: [], timeoutMs }
      const deleting = connection.request(api.deleteTopics, request).then(errorsIn, String)
      await client.delay(1000)
      const stoppedAt = client.deps.clock.monotonic()
      cluster.stop(cluster.nodes[0], () => undefined)
      return { errors: await deleting, afterMs: client.deps.clock.monotonic() - stoppedAt }
    }),
  )

/** Asks each broker for a topic that cannot be created. Returns the number of new entries in the metadata log. */
export const failToCreateAutomatically = (seed) =>
  withCluster(
    seed,
    { roles: 3, configs: { 'auto.create.topics.enable': 'true', 'default.replication.factor': '4' } },
    (scenario) =>
      withClient(scenario, async (client) => {
        const endOffset = () => scenario.cluster.nodes[0].running.quorum.image.endOffset
        await client.delay(1000)
        const before = endOffset()
        for (const id of [1, 2, 3]) await createAutomatically(await client.broker(id))
        await client.delay(1000)
        return endOffset() - before
      }),
  )

/** Deletes a user whose broker reaches the controller only through a relay. Returns whether its change takes effect. */
export const changeThroughRelay = (seed, { kind, isDeleted }) =>
  withCluster(seed, { roles: 3, configs: { ...securityConfigs, 'auto.create.topics.enable': 'true' } }, (scenario) =>
    withClient(scenario, async (admin) => {
      const { nodes } = scenario.cluster
      const at = nodes[0].running.quorum.leader - 1
      const [controller, rejected] = [nodes[at], nodes[(at + 1) % 3]]
      admin.anyBroker = () => admin.broker(controller.id)
      await createAcls(admin, [acl], 30_000)
      await setPassword(admin, password('old'), 30_000)
      const connection = await connectAsUser(admin, rejected)
      scenario.world.network.reject(controller.machine, rejected.machine)
      scenario.world.network.reject(rejected.machine, controller.machine)
      if (isDeleted) await revocations.user[0](admin)
      await admin.delay(10_000)
      await changes[kind](connection).catch(String)
      await admin.delay(10_000)
      return isChangedIn(controller.running.quorum.image)
    }),
  )

/**
 * Authenticates while the quorum is lost, and asks for a missing topic as kafkajs does. Returns the error, and whether
 * the response took long enough for that client's retries to outlast an outage.
 */
export const createWithoutQuorum = (seed) =>
  withCluster(seed, { roles: 3, configs: { ...securityConfigs, 'auto.create.topics.enable': 'true' } }, (scenario) =>
    withClient(scenario, async (admin) => {
      const [survivor, ...others] = scenario.cluster.nodes
      await createAcls(admin, [acl], 30_000)
      await setPassword(admin, password('old'), 30_000)
      for (const node of others) scenario.cluster.kill(node)
      await admin.delay(5000)
      const connection = await connectAsUser(admin, survivor)
      const askedAt = admin.deps.clock.monotonic()
      const error = await createAutomatically(connection, { maxVersion: 6 })
      return { error, hasWaited: admin.deps.clock.monotonic() - askedAt >= 4000 }
    }),
  )
