/**
 * BackupCut (10040), version 0, a Samsa extension: performs one step of choosing a consistent set of offsets for a
 * backup (docs/internals/storage.md#how-a-backup-works). The state of a cut belongs to the connection.
 */
import { api, array, int16, int32, int64, int8, listOf, string, uuid } from '../schema.ts'

/** The steps by their codes. A client completes each step on all brokers before it starts the next one. */
export const cutSteps = ['begin', 'pause', 'groups', 'partitions', 'finish'] as const

export const backupCut = api(10040, 'BackupCut', '0', '0+', {
  request: {
    step: int8('0+'),
    /** For `pause`: the time after which commits resume even without `finish`. */
    pauseLimitMs: int32('0+', { default: 0 }),
    /** For `partitions`: the topics whose end offsets are chosen. */
    topicIds: listOf('0+', uuid, { default: [] }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /**
     * The partitions that the broker leads. The `begin` step lists the internal topics, and the `partitions` step lists
     * the requested topics. A partition is absent if its end or the state of its coordinator is unavailable.
     */
    partitions: array(
      '0+',
      {
        topicId: uuid('0+'),
        partition: int32('0+'),
        startOffset: int64('0+'),
        /** The start of the oldest open transaction, or the end offset. */
        stableOffset: int64('0+'),
        endOffset: int64('0+'),
        sizeBytes: int64('0+'),
      },
      { default: [] },
    ),
    /** The positions of share groups for `begin`, and of consumer groups for `groups`. */
    offsets: array(
      '0+',
      {
        groupId: string('0+'),
        topic: string('0+'),
        partition: int32('0+'),
        offset: int64('0+'),
        metadata: string('0+'),
      },
      { default: [] },
    ),
  },
})
