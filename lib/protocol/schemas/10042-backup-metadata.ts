/** BackupMetadata (10042), version 0, a Samsa extension: returns all topics, configs, users, ACLs and quotas. */
import { api, bytes, int16, int32, string } from '../schema.ts'

export const backupMetadata = api(10042, 'BackupMetadata', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** An `ExportedMetadata` of lib/common/backup.ts, as JSON. */
    document: bytes('0+'),
  },
})
