/** DescribeCluster (60), versions 0–2. */
import { api, array, bool, int16, int32, int8, string, listOf } from '../schema.ts'
import { firstOwnTag } from './share-fields.ts'

export const describeCluster = api(60, 'DescribeCluster', '0-2', '0+', {
  request: {
    includeClusterAuthorizedOperations: bool('0+'),
    endpointType: int8('1+', { default: 1 }),
    includeFencedBrokers: bool('2+'),
    /** Requests `hidden`, a Samsa extension. Other clients never see these tagged fields. */
    includeHidden: bool('0+', { tag: firstOwnTag }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    endpointType: int8('1+', { default: 1 }),
    clusterId: string('0+'),
    controllerId: int32('0+', { default: -1 }),
    brokers: array('0+', {
      brokerId: int32('0+'),
      host: string('0+'),
      port: int32('0+'),
      rack: string('0+', { nullable: '0+', default: null }),
      isFenced: bool('2+'),
    }),
    clusterAuthorizedOperations: int32('0+', { default: -2147483648 }),
    /** The parts of the metadata that ACLs hide. It has one entry if the client may describe the cluster. */
    hidden: array(
      '0+',
      {
        /** The number of topics that the client may not describe, and the number of those that are not internal. */
        topics: int32('0+'),
        userTopics: int32('0+'),
        /** The partitions of those topics, grouped by their state. Only internal topics have a name. */
        partitions: array('0+', {
          topic: string('0+'),
          count: int32('0+'),
          leader: int32('0+'),
          replicas: listOf('0+', int32),
          isr: listOf('0+', int32),
          adding: listOf('0+', int32),
          removing: listOf('0+', int32),
          minInsyncReplicas: int32('0+'),
        }),
        /** The topics that the client may describe, but not their configs. */
        settings: array('0+', { topic: string('0+'), minInsyncReplicas: int32('0+') }),
      },
      { tag: firstOwnTag },
    ),
  },
})
