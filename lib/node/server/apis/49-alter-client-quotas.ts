/** AlterClientQuotas (49), versions 0–1 (KIP-546): changes the quotas of each entity separately. */
import { errorCode } from '../../../common/errors.ts'
import { byCodeUnits } from '../../../common/lists.ts'
import type { ItemError } from '../../controller/item-error.ts'
import type { QuotaChange } from '../../controller/security-requests.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { alterClientQuotas } from '../../../protocol/schemas/49-alter-client-quotas.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { quotaEntity, quotaProblem } from './shared/client-quotas.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'

type Entry = RequestOf<typeof alterClientQuotas>['entries'][number]

export function alterClientQuotasApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: alterClientQuotas,
    async handle({ entries, validateOnly }, context) {
      requireCluster(context, 'alterConfigs')
      const parsed = entries.map((entry) => ({ entry, ...changesOf(entry) }))
      const changes = parsed.flatMap((entry) => entry.changes)
      if (changes.length > 0 && !validateOnly)
        await quorum.request({ kind: 'alterQuotas', changes }, controllerTimeoutMs, context)
      return { entries: parsed.map(({ entry, failed }) => entryResponse(entry, failed)) }
    },
    errorResponse: ({ entries }, error, message) => ({
      entries: entries.map((entry) => entryResponse(entry, { error, message })),
    }),
  })
}

/** Returns all changes of an entry or, if any is invalid, no changes and the error. */
function changesOf({ entity: fields, ops }: Entry): {
  readonly changes: readonly QuotaChange[]
  readonly failed: ItemError | undefined
} {
  const entity = quotaEntity(fields)
  if (typeof entity === 'string') return { changes: [], failed: { error: 'INVALID_REQUEST', message: entity } }
  const seen = new Set<string>()
  for (const { key, value, remove } of ops) {
    const failed: ItemError | undefined = seen.has(key)
      ? { error: 'INVALID_REQUEST', message: `Duplicate quota key ${key}` }
      : remove
        ? undefined
        : quotaProblem(entity, key, value)
    if (failed !== undefined) return { changes: [], failed }
    seen.add(key)
  }
  return {
    changes: ops.map(({ key, value, remove }) => ({ entity, key, value: remove ? null : value })),
    failed: undefined,
  }
}

function entryResponse(entry: Entry, failed: ItemError | undefined) {
  // Kafka puts `client-id` before `user`.
  const entity = entry.entity.toSorted((a, b) => byCodeUnits(a.entityType, b.entityType))
  return { errorCode: errorCode(failed?.error ?? 'NONE'), errorMessage: failed?.message ?? null, entity }
}
