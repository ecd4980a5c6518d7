/** DescribeEvents (10052), version 0, a Samsa extension: returns the events of the metadata log from an offset on. */
import { api, bool, bytes, int16, int32, int64, string } from '../schema.ts'

export const describeEvents = api(10052, 'DescribeEvents', '0', '0+', {
  request: {
    fromOffset: int64('0+'),
    /** Allows the node to skip the events before this time. -1 means no limit. */
    sinceMs: int64('0+', { default: -1 }),
    /** The time for which the node waits if it has no entry at `fromOffset` yet. */
    maxWaitMs: int32('0+', { default: 0 }),
    /** Returns the records of each entry instead of its events. */
    wantsRecords: bool('0+', { default: false }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    clusterId: string('0+'),
    /** A JSON array with all events of the entries below `nextOffset`. A gap is always the only event. */
    events: bytes('0+'),
    nextOffset: int64('0+'),
    /** The end of the committed log, as far as the node knows it. */
    endOffset: int64('0+'),
    /** False if the node does not know an active controller, so that it may lack the latest entries. */
    hasController: bool('0+'),
    /** Whether the client may see the events of the cluster itself, such as elections. */
    seesCluster: bool('0+'),
  },
})
