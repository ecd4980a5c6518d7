/** BackupRead (10041), version 0, a Samsa extension. Reads the partitions of a cut sequentially. */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { backupRead } from '../../../protocol/schemas/10041-backup-read.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

/** The maximum size of a response. Larger reads would delay other requests. */
const maxResponseBytes = 1 << 20
const maxPartitions = 1000

export function backupReadApi({ broker, turns }: Services): ApiHandler {
  return defineApi({
    schema: backupRead,
    async handle(request, context) {
      requireCluster(context, 'alter')
      const cut = broker.backups.cutOf(context.signal)
      const partitions: ResponseInput<typeof backupRead>['partitions'][number][] = []
      let room = (await context.memory?.reserve(maxResponseBytes)) ?? maxResponseBytes
      for (const position of request.partitions.slice(0, maxPartitions)) {
        if (!turns.mayRun(backupRead.name)) await turns.next(backupRead.name)
        try {
          const { readBytes, isLast, ...records } = await cut.read(position, room)
          partitions.push({ errorCode: 0, ...records })
          context.releaseWhenSent?.(records.batches)
          room -= readBytes
          if (!isLast || room <= 0) break
        } catch (error) {
          if (!(error instanceof ApiError)) throw error
          partitions.push({ errorCode: errorCode(error.error), errorMessage: error.message, batches: [] })
        }
      }
      return { errorCode: 0, partitions }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, partitions: [] }),
  })
}
