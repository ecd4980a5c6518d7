/**
 * DescribeNode (10050), version 0, a Samsa extension. Returns a node's part of a debug bundle. It needs ALTER on the
 * cluster, because the log and the metrics name all topics, groups and users, regardless of their ACLs.
 */
import { errorCode } from '../../../common/errors.ts'
import { describeNode } from '../../../protocol/schemas/10050-describe-node.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function describeNodeApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeNode,
    async handle({ nodeId }, context) {
      requireCluster(context, 'alter')
      const { buffer, byteOffset, length } = await services.nodeReport(nodeId)
      return { errorCode: 0, document: Buffer.from(buffer, byteOffset, length) }
    },
    errorResponse: (_, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      document: Buffer.alloc(0),
    }),
  })
}
