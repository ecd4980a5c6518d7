/** AlterReplicaLogDirs (34), versions 1–2. */
import { api, array, int16, int32, listOf, string } from '../schema.ts'

export const alterReplicaLogDirs = api(34, 'AlterReplicaLogDirs', '1-2', '2+', {
  request: {
    dirs: array('0+', {
      path: string('0+'),
      topics: array('0+', {
        name: string('0+'),
        partitions: listOf('0+', int32),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    results: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
      }),
    }),
  },
})
