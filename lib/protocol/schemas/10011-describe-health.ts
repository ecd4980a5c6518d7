/** DescribeHealth (10011), version 0, a Samsa extension: a broker's verdicts about itself and its peers. */
import { api, array, int16, int32, int64, string } from '../schema.ts'

const verdict = {
  /** One of good, undecided or slow. */
  standing: string('0+'),
  waitMs: int64('0+'),
  lateAgoMs: int64('0+'),
}

export const describeHealth = api(10011, 'DescribeHealth', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    nodeId: int32('0+'),
    /** `part` is disk or eventLoop. Later releases may add parts. */
    own: array('0+', { part: string('0+'), ...verdict }),
    peers: array('0+', { nodeId: int32('0+'), ...verdict, roundTripMs: int64('0+') }),
    /** The effect of each slow peer on the partitions that this broker leads. */
    costs: array('0+', {
      nodeId: int32('0+'),
      included: int32('0+'),
      excluded: int32('0+'),
      fewestCopies: int32('0+'),
      ofReplicas: int32('0+'),
    }),
  },
})
