/** Checks that a broker which accepts a new client tells it where to go. kafkajs would try no other address. */
import { Connection } from '../../../lib/client/connection.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { type NodeId, zeroUuid } from '../../../lib/common/ids.ts'
import { systemClock as clock } from '../../../lib/common/system-deps.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { clientPort, random } from '../cluster.ts'
import { javaTimeoutMs } from './cases.ts'

/** Returns the reason why a new client of this node learns of no other broker. A node may refuse the connection. */
export async function bootstrapProblem(id: NodeId, topic: string): Promise<string | undefined> {
  const connection = await Connection.open(
    { host: '127.0.0.1', port: clientPort(id) },
    { connect: connectTcp, clock, random },
    { clientId: 'new', clientVersion: '1', connectTimeoutMs: 1000, requestTimeoutMs: javaTimeoutMs },
  ).catch(() => undefined)
  if (connection === undefined) return undefined
  try {
    const input = { topics: [{ name: topic, topicId: zeroUuid }] }
    const { brokers, topics } = await connection.request(metadata, input, { maxVersion: 6 })
    if (topics[0]?.errorCode === 0 && brokers.some(({ nodeId }) => nodeId !== id)) return undefined
    return `node ${id} told a new client ${JSON.stringify({ brokers, topics })}`
  } catch (error) {
    return `node ${id} did not respond to a new client: ${String(error)}`
  } finally {
    connection.close()
  }
}
