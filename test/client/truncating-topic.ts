/** A topic that loses committed records, either through unclean elections or by being recreated. */
import { Admin, Producer } from '../../lib/client/index.ts'
import type { Cluster } from '../../lib/tools/testing/index.ts'
import { until } from '../support/waiting.ts'

/** Topic settings that allow unclean elections. The topic needs two replicas in a three-node cluster. */
export const uncleanTopicSettings = {
  replicas: 2,
  config: { 'min.insync.replicas': 1, 'unclean.leader.election.enable': true },
} as const

/** Writes consecutive numbers to the topic, and continues the sequence after truncations. */
export class TruncatingTopic {
  readonly name: string
  readonly #cluster: Cluster
  readonly #admin: Admin
  #written = 0

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster
    this.name = name
    this.#admin = new Admin({ bootstrapServers: cluster.bootstrap })
  }

  /** Writes the next `count` numbers and returns them. */
  async write(count: number): Promise<readonly string[]> {
    const values = Array.from({ length: count }, () => String(this.#written++))
    const producer = new Producer({ bootstrapServers: this.#cluster.bootstrap })
    try {
      await producer.send(
        this.name,
        values.map((value) => ({ partition: 0, value })),
      )
    } finally {
      await producer.close()
    }
    return values
  }

  /** Writes records that reach only the leader, calls `read`, and then forces the election of the other replica. */
  async cut(count: number, read: (last: string | undefined) => Promise<void>): Promise<void> {
    const { leader, replicas } = await this.#inSync()
    const other = replicas.find((id) => id !== leader) ?? -1
    await this.#cluster.chaos('kill', String(other))
    await until('the leader is alone', async () => (await this.#partition()).isr.join() === String(leader))
    await read((await this.write(count)).at(-1))
    await this.#cluster.chaos('kill', String(leader))
    await this.#cluster.chaos('start', String(other))
    await until('the other replica leads', async () => (await this.#partition()).leader === other)
  }

  /** Restarts the node that `cut` left down. */
  async heal(): Promise<void> {
    await this.#cluster.chaos('start', 'all')
    await this.#inSync()
  }

  /** Deletes the topic and creates it again. */
  async renew(): Promise<void> {
    await this.#admin.deleteTopic(this.name)
    const { config, replicas } = uncleanTopicSettings
    const configs = Object.fromEntries(Object.entries(config).map(([name, value]) => [name, String(value)]))
    await this.#admin.createTopic(this.name, { partitions: 1, replicationFactor: replicas, configs })
  }

  close(): Promise<void> {
    return this.#admin.close()
  }

  async #partition() {
    const { partitions } = await this.#admin.describeTopic(this.name)
    const [partition] = partitions
    if (partition === undefined) throw new Error('no partition')
    return partition
  }

  #inSync() {
    return until('both replicas are in sync', async () => {
      const partition = await this.#partition().catch(() => undefined)
      return partition?.isr.length === 2 && partition.leader >= 0 ? partition : undefined
    })
  }
}
