/**
 * DescribeThrottledClients (10006), version 0, a Samsa extension: lists the clients that the receiving node is
 * throttling because of a quota.
 */
import { api, array, int16, int32, int64, string } from '../schema.ts'

export const describeThrottledClients = api(10006, 'DescribeThrottledClients', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    clients: array('0+', {
      user: string('0+'),
      clientId: string('0+'),
      /** Kafka's name for the quota. */
      quota: string('0+'),
      /** Time since the throttling started. */
      agoMs: int64('0+'),
    }),
  },
})
