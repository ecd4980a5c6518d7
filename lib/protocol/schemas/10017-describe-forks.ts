/**
 * DescribeForks (10017), version 0, a Samsa extension: lists the forked nodes, which do not join the cluster because
 * their metadata log contradicts the cluster's.
 */
import { api, array, int16, int32, string } from '../schema.ts'

export const describeForks = api(10017, 'DescribeForks', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    forks: array('0+', { nodeId: int32('0+'), message: string('0+') }),
  },
})
