/** Streams changes from a replication slot. */
import type { PgClient } from '../pg.ts'
import { quoted } from './catalog.ts'
import type { ChangeEvent, Origin } from './events.ts'
import { readMissing } from './missing-values.ts'
import type { RowChange } from './pgoutput.ts'
import type { LogOffset } from './offsets.ts'
import type { Followed, Recorder, Step } from './recorder.ts'
import type { ReplicationStream } from './replication.ts'

/**
 * Yields change events, and returns when tables have changed so that the caller reconnects. `others` holds the OIDs of
 * the tables that are not captured.
 */
export async function* followChanges(
  client: PgClient,
  stream: ReplicationStream,
  start: LogOffset,
  others: Set<number>,
  recorder: Recorder,
): AsyncGenerator<Step<LogOffset>, undefined> {
  const { config } = recorder.context
  const tables = new Map<number, Followed | undefined>()
  const skipped = new Set<string>(config['skipped.operations'])
  const { covered = 0 } = start
  let { lsn, changes } = start
  let origin: Origin = { snapshot: 'false', ts_ms: 0, txId: start.transaction, lsn }
  let isOpen = false
  /** Rows that were deleted before their missing values could be read. Their changes up to the delete are skipped. */
  const gone = new Set<string>()
  const offset = (): LogOffset => ({ ...start, lsn, transaction: origin.txId ?? 0, changes })
  for (;;) {
    const events: ChangeEvent[] = []
    for (const message of await stream.next()) {
      const isAlreadySent = origin.txId === start.transaction && changes < start.changes
      switch (message.kind) {
        case 'begin':
          origin = { snapshot: 'false', ts_ms: message.time, txId: message.transactionId, lsn: message.lsn }
          changes = 0
          isOpen = true
          break
        case 'commit':
          lsn = message.end
          isOpen = false
          break
        case 'idle':
          if (isOpen || message.end <= lsn) break
          lsn = message.end
          if (events.length === 0) yield { events, offset: offset() }
          break
        case 'again':
          yield { events, offset: offset() }
          return
        case 'relation': {
          const { relation } = message
          const followed = await recorder.followed(client, relation)
          tables.set(relation.id, followed)
          if (isAlreadySent) break
          if (followed === undefined) others.add(relation.id)
          else if (others.has(relation.id)) {
            // The table was renamed into the captured set, so its existing rows still need a snapshot.
            yield { events, offset: { ...offset(), unread: JSON.stringify([quoted(relation)]) } }
            return
          }
          break
        }
        case 'truncate':
          if (!isAlreadySent) for (const id of message.relationIds) recorder.truncate(events, tables.get(id), origin)
          break
        default: {
          changes++
          const table = tables.get(message.relationId)
          if (table === undefined || isAlreadySent || skipped.has(message.kind)) break
          await addChange(events, client, table, message, origin, recorder, gone, (origin.lsn ?? 0) <= covered)
        }
      }
    }
    if (events.length > 0) yield { events, offset: offset() }
  }
}

/** Adds the events for one change. See `followChanges` for `gone`, and `LogOffset.covered` for `isCovered`. */
async function addChange(
  events: ChangeEvent[],
  client: PgClient,
  table: Followed,
  change: RowChange,
  origin: Origin,
  recorder: Recorder,
  gone: Set<string>,
  isCovered: boolean,
): Promise<void> {
  const row = table.events.withOldValues(change)
  const [before, after] = [row.before, row.after].map(
    (cells) => cells && `${change.relationId} ${table.events.idOf(cells)}`,
  )
  const hasLeft = before !== undefined && before !== after
  if (hasLeft) gone.delete(before)
  if (row.kind === 'c') gone.delete(after ?? '')
  else if (after !== undefined && gone.has(after)) return
  const missing = table.events.queryFor(row, table.table, isCovered)
  const values = missing && (await readMissing(client, missing, origin.txId ?? 0, recorder.context.clock))
  if (missing === undefined) await recorder.add(events, table.events, row, origin)
  else if (values !== undefined)
    await recorder.add(events, table.events, { ...row, after: missing.fill(values) }, origin)
  else {
    gone.add(after ?? '')
    if (hasLeft) await recorder.add(events, table.events, { kind: 'd', before: row.before }, origin)
  }
}
