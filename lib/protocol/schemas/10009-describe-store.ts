/** DescribeStore (10009), version 0, a Samsa extension: describes the store of the receiving node. */
import { api, bool, int16, int32, int64, string, struct } from '../schema.ts'

export const describeStore = api(10009, 'DescribeStore', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** Whether the upgrade is finalized, according to the node's metadata. */
    isFinalized: bool('0+', { default: false }),
    format: int16('0+', { default: -1 }),
    journalBytes: int64('0+', { default: -1 }),
    segmentBytes: int64('0+', { default: -1 }),
    /** The size of the journal files of format 3 that are left. */
    unmigratedBytes: int64('0+', { default: -1 }),
    /** The reason why the last drain has left records in the journal, or null. */
    drainProblem: string('0+', { nullable: '0+', default: null }),
    /** Whether all writes use the thread pool, because the disk was slow recently. */
    isDiskSlow: bool('0+', { default: false }),
    /** The number of segment files that are missing or too short, and the path of one of them in `segments`. */
    missingFiles: int32('0+', { default: 0, tag: 0 }),
    firstMissingFile: string('0+', { nullable: '0+', default: null, tag: 1 }),
    /** The last file that the disk has failed to read since the node started, or null. */
    unreadableFile: string('0+', { nullable: '0+', default: null, tag: 2 }),
    /** See `ScrubFacts`. The age is -1 before the first complete pass. */
    scrubber: struct(
      '0+',
      {
        lastPassAgeMs: int64('0+'),
        verifiedBytes: int64('0+'),
        findings: int32('0+'),
        lastFinding: string('0+', { nullable: '0+' }),
        unrepairedLogs: int32('0+'),
        firstUnrepaired: string('0+', { nullable: '0+', default: null, tag: 0 }),
      },
      { nullable: '0+', default: null, tag: 3 },
    ),
  },
})
