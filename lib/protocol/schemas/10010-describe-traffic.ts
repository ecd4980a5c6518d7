/**
 * DescribeTraffic (10010), version 0, a Samsa extension: returns the recent client traffic of the receiving node, and
 * the recent cluster events that it has seen.
 */
import { api, array, bool, float64, int16, int32, int64, string } from '../schema.ts'

export const describeTraffic = api(10010, 'DescribeTraffic', '0', '0+', {
  request: {
    /** The topic, or null for the sum of all topics. */
    topic: string('0+', { nullable: '0+', default: null }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The time at which the node began to record. */
    since: int64('0+', { default: -1 }),
    /** The end of the last complete interval. */
    until: int64('0+', { default: -1 }),
    intervalMs: int32('0+', { default: 0 }),
    /** The intervals that had traffic, oldest first. */
    intervals: array('0+', {
      start: int64('0+'),
      /** False if this topic's counts were dropped for the interval, because the node keeps only the busiest topics. */
      isKnown: bool('0+'),
      recordsIn: int64('0+'),
      bytesIn: int64('0+'),
      recordsOut: int64('0+'),
      bytesOut: int64('0+'),
      /** The number of accepted batches, with the sum and the maximum of their latencies. */
      batches: int64('0+'),
      totalLatencyMs: float64('0+'),
      maxLatencyMs: float64('0+'),
    }),
    /** Cluster events, oldest first. Later releases may add kinds. */
    events: array('0+', { at: int64('0+'), kind: string('0+'), nodeId: int32('0+'), count: int32('0+') }),
  },
})
