/** Presents the entries of the metadata log like events, for users who want to see the records themselves. */
import type { Offset } from '../../common/ids.ts'
import { mapSteps } from '../../common/steps.ts'
import type { Turns } from '../../io/turns.ts'
import type { LogEntry } from './derive.ts'
import { type EventRange, gap } from './event-history.ts'
import { withoutSecrets } from './secrets.ts'

/** Yields consecutive ranges from `from` to at least `endOffset`. The entries before the log start are a gap. */
export async function* readRecords(
  entries: AsyncIterable<LogEntry>,
  { from, endOffset }: { readonly from: Offset; readonly endOffset: Offset },
  turns: Turns,
): AsyncGenerator<EventRange, void> {
  let next = from
  for await (const { offset, timestamp, epoch, records: stored } of entries) {
    if (next < offset) yield gap(next, offset)
    const records = await turns.complete('reading the metadata log', mapSteps(stored, withoutSecrets))
    next = offset + 1
    yield { events: [{ offset, timestamp, kind: 'records', epoch, records }], endOffset: next }
  }
  if (next < endOffset) yield gap(next, endOffset)
}
