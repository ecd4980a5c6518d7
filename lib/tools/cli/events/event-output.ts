/** Prints events as lines of text or of JSON. */
import { eventText } from '../../../client/events/event-text.ts'
import { type MetadataEvent, partitionChangesOf } from '../../../common/metadata-events.ts'
import { clockTime, localDay } from '../../../common/quantities.ts'
import { visible } from '../../common/visible-text.ts'
import { print, styled } from '../shared/output.ts'
import { isoTime } from '../shared/time.ts'

/** Returns the form of an event in `--json`, which lists each partition on its own. */
export function eventJson(event: MetadataEvent): object {
  const described = { time: event.timestamp < 0 ? null : isoTime(event.timestamp), text: eventText(event).text }
  if (!('changes' in event)) return { ...event, ...described }
  const { changes, ...others } = event
  return { ...others, ...described, partitions: partitionChangesOf({ changes }) }
}

/** Prints an event with its local time and its offset. Each line has the date, so that it can be searched for. */
export function printEvent(event: MetadataEvent): void {
  const { timestamp, offset } = event
  const time = timestamp < 0 ? '-'.padEnd(23) : `${localDay(timestamp)} ${clockTime(timestamp)}`
  const place = `${time}  ${styled(`@${offset}`.padEnd(7), 'dim')}`
  const { text: sentence, style } = eventText(event)
  const text = visible(sentence)
  if (event.kind !== 'records') return print(`${place} ${style === undefined ? text : styled(text, style)}`)
  for (const { type, ...fields } of event.records)
    print(`${place} epoch ${event.epoch} ${type} ${visible(JSON.stringify(fields))}`)
}
