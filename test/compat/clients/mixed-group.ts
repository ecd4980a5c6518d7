/** Samsa's consumer as a second member of another client's group. It commits nothing. */
import assert from 'node:assert/strict'
import { describeGroup } from '../../../lib/client/admin/groups.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { GroupConsumer } from '../../../lib/client/consumer/group-consumer.ts'
import { assignRanges } from '../../../lib/client/consumer/range-assignor.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { offsetDelete } from '../../../lib/protocol/schemas/47-offset-delete.ts'
import { until } from '../../support/waiting.ts'

const timeoutMs = 120_000

export class MixedGroup {
  readonly #cluster: Cluster
  /** The name of the group and of its topic, which has three partitions. */
  readonly #name: string
  readonly #member: GroupConsumer
  #failure: unknown

  private constructor(cluster: Cluster, name: string, assignor: string) {
    this.#cluster = cluster
    this.#name = name
    this.#member = new GroupConsumer(cluster, {
      groupId: name,
      topics: [name],
      protocol: 'classic',
      // The members of a group must agree on the assignor's name, and each client has another default.
      classicAssignor: { name: assignor, assign: assignRanges },
      heartbeatIntervalMs: 200,
      commits: 'manual',
      autoCommitMs: undefined,
    })
    this.#member.next().catch((error: unknown) => (this.#failure = error))
  }

  static async join(bootstrapServers: string, name: string): Promise<MixedGroup> {
    const cluster = openCluster({ bootstrapServers })
    return new MixedGroup(cluster, name, (await describeGroup(cluster, name, timeoutMs)).assignor)
  }

  /** Waits until the group has this many members, each of which has partitions, and no partition has two. */
  async sharedBy(count: number): Promise<void> {
    const isShared = async () => {
      assert.ifError(this.#failure)
      const { state, members } = await describeGroup(this.#cluster, this.#name, timeoutMs)
      const shares = members.map(({ assignment }) => assignment.flatMap(({ partitions }) => partitions))
      const isComplete =
        shares.every(({ length }) => length > 0) &&
        shares
          .flat()
          .sort((a, b) => a - b)
          .join() === '0,1,2'
      return state === 'Stable' && members.length === count && isComplete && members
    }
    for (const { subscribedTopics } of await until(`${count} members share the partitions`, isShared, timeoutMs))
      assert.deepEqual(subscribedTopics, [this.#name])
  }

  /** The coordinator allows this only if it can read all subscriptions. */
  async deleteUnusedOffset(): Promise<void> {
    await createTopics(this.#cluster, [{ name: 'unused', partitions: 1, replicationFactor: 3, configs: {} }], timeoutMs)
    const { coordinator } = await describeGroup(this.#cluster, this.#name, timeoutMs)
    const request = { groupId: this.#name, topics: [{ name: 'unused', partitions: [{ partitionIndex: 0 }] }] }
    const deletion = async () => {
      const { topics } = await (await this.#cluster.broker(coordinator)).request(offsetDelete, request)
      const error = errorName(topics[0].partitions[0].errorCode)
      return error !== 'UNKNOWN_TOPIC_OR_PARTITION' && error
    }
    assert.equal(await until('the coordinator knows the topic', deletion), 'NONE')
  }

  /** Leaves, and waits until the other member has all partitions. */
  async leave(): Promise<void> {
    await this.#member.close()
    await this.sharedBy(1)
  }

  async close(): Promise<void> {
    await this.#member.close()
    this.#cluster.close()
  }
}
