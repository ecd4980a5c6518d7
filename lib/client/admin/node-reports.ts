/** Fetches the reports from which a debug bundle is made. Only Samsa supports this. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { NodeReport } from '../../common/node-report.ts'
import { describeNode } from '../../protocol/schemas/10050-describe-node.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError } from '../errors.ts'
import { withTimeLimit } from '../time-limit.ts'

/** Asks the broker `via` for the report of a node. Throws ResponseError and ClientError. */
export function fetchNodeReport(cluster: Cluster, nodeId: NodeId, via: NodeId, timeoutMs: Millis): Promise<NodeReport> {
  const fetch = async (): Promise<NodeReport> => {
    // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
    const connection = await cluster.broker(via, 'spare')
    const response = await connection
      .request(describeNode, { nodeId }, { unadvertised: true, timeoutMs })
      .catch((error: unknown) => {
        if (!(error instanceof ClientError) || error.kind !== 'closed') throw error
        throw new ClientError(
          'unsupported',
          `Broker ${via} closed the connection, as Kafka and Samsa 0.4.0 do on this request.`,
        )
      })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
    return JSON.parse(response.document.toString()) as NodeReport
  }
  return withTimeLimit(cluster.deps.clock, timeoutMs, `Node ${nodeId} did not respond in time.`, fetch())
}
