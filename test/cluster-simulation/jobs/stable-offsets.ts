/**
 * Commits offsets, and asks every broker for the stable offset, as clients with outdated metadata would. A replaced
 * coordinator may reject the request, but it must never return a stale offset, even while it is isolated.
 */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { commitOffsets } from '../../../lib/client/admin/group-offsets.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../lib/protocol/schemas/09-offset-fetch.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { clientPort } from '../cluster.ts'
import { eventually, type Job, repeat } from './job.ts'
import { Register } from './register.ts'
import { SentRequests } from './sent-requests.ts'
import { simulatedPace } from '../pace.ts'

const groupId = 'stable'

export const stableOffsets: Job = async (deps) => {
  const { brokerIds, choice, fail, topic } = deps
  const sent = new SentRequests()
  const writer = deps.newClient(sent.connect)
  const coordinator = new GroupCoordinator(writer, groupId)
  const register = new Register('the stable offset')
  // Each broker has two readers, so that one asks while the leadership check of the other is in flight.
  const readers = [...brokerIds, ...brokerIds].map((id) =>
    chaosClient([{ host: '127.0.0.1', port: clientPort(id) }], writer.deps, simulatedPace.client),
  )

  /** Returns whether the broker has responded with an offset. */
  const read = async (reader: Cluster): Promise<boolean> => {
    const connection = await reader.anyBroker()
    await reader.delay(choice.below(6))
    const input = { groupId, topics: [{ name: topic, partitionIndexes: [0] }], requireStable: true }
    const { errorCode, topics } = await connection.request(offsetFetch, input, { maxVersion: 7 })
    const partition = topics[0]?.partitions[0]
    if (errorCode !== 0 || partition?.errorCode !== 0) return false
    const problem = register.problemWith(Number(partition.committedOffset), false)
    if (problem !== undefined) fail(`${connection.address}: ${problem}`)
    return true
  }
  const commitAndRead = async (): Promise<boolean> => {
    await register.write((offset) =>
      sent.count(offsetCommit, async () =>
        throwError(await commitOffsets(coordinator, [{ topic, partition: 0, offset }], 5000)),
      ),
    )
    return (await Promise.all(readers.map((reader) => read(reader).catch(() => false)))).includes(true)
  }
  const stop = repeat(deps, groupId, 2, async () => void (await commitAndRead()))
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () => ((await commitAndRead()) ? undefined : 'no broker returns the offset'))
  }
}
