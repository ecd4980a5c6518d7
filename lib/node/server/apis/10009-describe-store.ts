/** DescribeStore (10009), version 0, a Samsa extension. Returns the store's format, and the progress of a migration. */
import { errorCode } from '../../../common/errors.ts'
import { describeStore } from '../../../protocol/schemas/10009-describe-store.ts'
import { isStoreUpgradeFinalized } from '../../controller/features.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function describeStoreApi({ quorum, storeLayout, scrubFacts }: Services): ApiHandler {
  return defineApi({
    schema: describeStore,
    handle(_, context) {
      requireCluster(context, 'describe')
      const layout = storeLayout()
      const { format, journalBytes, segmentBytes, unmigratedBytes, drainProblem = null, isDiskSlow } = layout
      const isFinalized = isStoreUpgradeFinalized(quorum.image)
      const scrubber = scrubFacts?.()
      return {
        errorCode: 0,
        isFinalized,
        format,
        journalBytes,
        segmentBytes,
        unmigratedBytes,
        drainProblem,
        isDiskSlow,
        missingFiles: layout.missingFiles.length,
        firstMissingFile: layout.missingFiles[0] ?? null,
        unreadableFile: layout.unreadableFile ?? null,
        scrubber:
          scrubber === undefined ? null : { ...scrubber, lastPassAgeMs: Math.round(scrubber.lastPassAgeMs ?? -1) },
      }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
