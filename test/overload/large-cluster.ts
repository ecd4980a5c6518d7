/** A cluster with 10,000 partitions, 2,000 groups and 5,000 ACLs, which is filled through Kafka's protocol. */
import { isRetriable } from '../../lib/common/errors.ts'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { range } from '../support/range.ts'
import { errorsIn } from '../support/response-errors.ts'
import { until } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'
import { forEachLimited } from '../../lib/io/concurrency.ts'

/** The limit of each wait. The cluster is large, and other tests may use the same cores. */
export const patienceMs = 600_000
export const timeoutMs = patienceMs

/** Half of the partitions are in one topic, and the other half in a thousand small ones. */
export const topicSizes = new Map([['large', 5000], ...range(1000).map((index) => [`small-${index}`, 5])])
export const groupIds = range(2000).map((index) => `group-${index}`)

const resourceTypes = { topic: 2, group: 3, cluster: 4, transactionalId: 5 }
const [literal, prefixed, allOperations, read, allow] = [3, 4, 2, 3, 3]

const aclOf = (resourceType, resourceName, principal, operation, resourcePatternType = literal) => ({
  resourceType,
  resourceName,
  resourcePatternType,
  principal,
  host: '*',
  operation,
  permissionType: allow,
})

/** The test's own permissions. It is not a super user, so that each of its requests is authorized against the ACLs. */
const ownAcls = Object.entries(resourceTypes).map(([type, code]) =>
  aclOf(code, type === 'cluster' ? 'kafka-cluster' : '*', 'User:ANONYMOUS', allOperations),
)
const otherAcls = range(5000 - ownAcls.length).map((index) =>
  index % 2 === 0
    ? aclOf(resourceTypes.topic, `small-${index % 1000}`, `User:app-${index}`, read, index % 10 ? literal : prefixed)
    : aclOf(resourceTypes.group, `group-${index % 2000}`, `User:app-${index}`, read),
)

/** The configs that Samsa and Kafka both need for this cluster. */
export const largeClusterConfigs = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
  'min.insync.replicas': '2',
}

/** A topic, with some of its partitions. Both names are set, because the APIs differ in which one they use. */
interface TopicPart {
  readonly name: string
  readonly topicId: string
  readonly indexes: number[]
}

/** A client of the cluster. It retries retriable errors, and throws for all others that the caller does not expect. */
export class LargeCluster {
  /** The client ports of the running brokers. */
  readonly ports: Map<number, number>
  readonly #wires = new Map<number, Wire>()
  /** The topics of the latest Metadata response. */
  topics = []

  constructor(ports: ReadonlyMap<number, number>) {
    this.ports = new Map(ports)
  }

  close(): void {
    for (const wire of this.#wires.values()) wire.close()
  }

  async wire(brokerId: number): Promise<Wire> {
    if (this.#wires.get(brokerId)?.socket.destroyed !== false)
      this.#wires.set(brokerId, await Wire.open(this.ports.get(brokerId)))
    return this.#wires.get(brokerId)
  }

  /** Sends a request to a broker, by default in the newest version. */
  async send(brokerId: number, api, request, { version = api.versions.max, expects = [] } = {}) {
    let errors = []
    let disconnects = 0
    const attempt = async () => {
      const wire = await this.wire(brokerId)
      const response = await wire.request(api, version, request).catch((error: unknown) => {
        // A broker disconnects its clients if its disk seems slow, as it can on a busy machine.
        if (!wire.socket.destroyed || disconnects++ > 0) throw error
      })
      if (response === undefined) return undefined
      errors = [...new Set(errorsIn(response))].filter((error) => error !== 'NONE' && !expects.includes(error))
      if (errors.length === 0) return response
      if (!errors.every(isRetriable)) throw new Error(`${api.name} failed: ${JSON.stringify(response).slice(0, 500)}`)
      return undefined
    }
    return until(`${api.name} succeeds`, attempt, patienceMs).catch((cause) => {
      throw new Error(`${api.name} has returned ${errors.join(', ')}`, { cause })
    })
  }

  /** Sends a request to any broker. */
  any(api, request, options?) {
    return this.send(Math.min(...this.ports.keys()), api, request, options)
  }

  /** Sends each broker the request that `requestOf` returns for it. */
  each(api, requestOf: (brokerId: number) => object, options?) {
    return Promise.all([...this.ports.keys()].map((id) => this.send(id, api, requestOf(id), options)))
  }

  /** Sends each broker one request about all partitions that it leads. */
  toLeaders(api, requestOf: (topics: TopicPart[]) => object, { topics, expects = [], ...options } = {}) {
    const moved = 'NOT_LEADER_OR_FOLLOWER'
    const attempt = async () => {
      const requestFor = (id: number) => requestOf(this.parts(topics, id))
      const responses = await this.each(api, requestFor, { ...options, expects: [...expects, moved] })
      if (!errorsIn(responses).includes(moved)) return responses
      await this.settled()
      return undefined
    }
    return until(`the leaders serve ${api.name}`, attempt, patienceMs)
  }

  /** Returns the partitions of the topics whose names match, optionally only those that one broker leads. */
  parts(names = /^(large|small-\d+)$/, leader?: number): TopicPart[] {
    return this.topics
      .filter(({ name }) => names.test(name))
      .map(({ name, topicId, partitions }) => ({
        name,
        topicId,
        indexes: partitions.filter((p) => leader === undefined || p.leaderId === leader).map((p) => p.partitionIndex),
      }))
      .filter(({ indexes }) => indexes.length > 0)
  }

  /** Returns the keys for each broker that coordinates some of them. Key types are 0 (group) and 1 (transaction). */
  async coordinatorsOf(keys: readonly string[], keyType = 0): Promise<Map<number, string[]>> {
    const { coordinators } = await this.any(schemas.findCoordinator, { keyType, coordinatorKeys: keys }, { version: 4 })
    const byBroker = new Map([...this.ports.keys()].map((id) => [id, []]))
    for (const { key, nodeId } of coordinators) byBroker.get(nodeId).push(key)
    return byBroker
  }

  async coordinatorOf(key: string, keyType = 0): Promise<number> {
    return [...(await this.coordinatorsOf([key], keyType))].find(([, keys]) => keys.length > 0)[0]
  }

  /** Waits until every broker reports all partitions as `isReady`. By default, all running replicas must be in sync. */
  async settled(isReady = (partition) => this.#isInSync(partition)): Promise<void> {
    const check = async () => {
      const responses = await this.each(schemas.metadata, () => ({ topics: null }), { version: 12 })
      this.topics = responses[0].topics
      return responses.every(({ topics }) => topics.every(({ partitions }) => partitions.every(isReady)))
    }
    await until('all partitions are ready', check, patienceMs)
  }

  #isInSync({ replicaNodes, isrNodes }): boolean {
    return replicaNodes.every((id) => isrNodes.includes(id) === this.ports.has(id))
  }

  async createAcls(): Promise<void> {
    await this.any(schemas.createAcls, { creations: [...ownAcls, ...otherAcls] })
  }

  async createTopics(sizes: ReadonlyMap<string, number> = topicSizes, configs = []): Promise<void> {
    const topic = ([name, numPartitions]) => ({ name, numPartitions, replicationFactor: 3, assignments: [], configs })
    await this.any(schemas.createTopics, { topics: [...sizes].map(topic), timeoutMs })
    await this.settled()
    await this.endOffsets()
  }

  /** Returns the end offsets of all partitions, once their leaders serve them. */
  endOffsets(timestamp = -1) {
    const partition = (partitionIndex) => ({ partitionIndex, timestamp })
    const topic = ({ name, indexes }) => ({ name, partitions: indexes.map(partition) })
    return this.toLeaders(schemas.listOffsets, (topics) => ({ replicaId: -1, topics: topics.map(topic) }), {
      version: 8,
    })
  }

  /** Creates the groups. Each one commits offsets for one small topic, on its own connection as real clients do. */
  async createGroups(): Promise<void> {
    const small = this.parts(/^small-/)
    for (const [brokerId, ids] of await this.coordinatorsOf(groupIds)) {
      const commit = (groupId: string) => commitOf(groupId, [small[Number(groupId.slice(6)) % small.length]])
      await this.send(brokerId, schemas.offsetCommit, commit(ids[0]), { version: 8 })
      await this.withClients(brokerId, ids, (client, id) =>
        client.send(brokerId, schemas.offsetCommit, commit(id), { version: 8 }),
      )
    }
  }

  /** Connects one client for each item, and then runs all clients concurrently. */
  async withClients(
    brokerId: number,
    items: readonly unknown[],
    run: (client: LargeCluster, item) => Promise<unknown>,
  ) {
    const clients = items.map(() => new LargeCluster(this.ports))
    try {
      const connect = (client) => client.send(brokerId, schemas.apiVersions, {}, { version: 0 })
      await forEachLimited(clients, 20, connect)
      return await Promise.all(clients.map((client, index) => run(client, items[index])))
    } finally {
      for (const client of clients) client.close()
    }
  }
}

/** Returns an OffsetCommit request that commits offset 1 for each partition. */
export function commitOf(groupId: string, topics: readonly TopicPart[]) {
  const partition = (partitionIndex) => ({ partitionIndex, committedOffset: 1, committedMetadata: '' })
  const topic = ({ name, topicId, indexes }) => ({ name, topicId, partitions: indexes.map(partition) })
  return { groupId, memberId: '', topics: topics.map(topic) }
}
