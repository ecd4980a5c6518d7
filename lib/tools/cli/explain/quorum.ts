/** `samsa explain quorum`: the elections of the active controller, with their reasons, and changes of the voters. */
import type { Cluster } from '../../../client/cluster.ts'
import { selectedPart } from '../../../client/events/event-filter.ts'
import { type EventPage, EventReader } from '../../../client/events/event-reader.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { clockTime, localDay } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { eventJson, printEvent } from '../events/event-output.ts'
import { eventsFailure } from '../events/events.ts'
import { print, printAdvice, printJson, styled } from '../shared/output.ts'
import type { ExplainFlags } from './flags.ts'

/** Prints the elections, oldest first, and their result. */
export async function explainQuorum(cluster: Cluster, flags: ExplainFlags, timeoutMs: number): Promise<void> {
  const { since = -1, max } = flags
  const all: MetadataEvent[] = []
  let last: EventPage | undefined
  try {
    // The current controller may have been elected before `since`.
    for await (last of new EventReader(cluster, { from: 0, since: -1, wantsRecords: false }).stored(timeoutMs))
      all.push(...last.events.flatMap((event) => selectedPart(event, { kinds: ['election', 'voters'] }) ?? []))
  } catch (error) {
    throw eventsFailure(error)
  }
  if (last?.seesCluster !== true)
    throw new Failure(exit.denied, 'explaining the quorum needs the permission to describe the cluster.')
  const selected = all.flatMap((event) => selectedPart(event, { since }) ?? [])
  const [events, isCutOff, isCurrent] = [selected.slice(-max), selected.length > max, last.hasController]
  const latest = all.findLast(({ kind }) => kind !== 'voters')
  const election = latest?.kind === 'election' ? latest : undefined
  if (flags.json === true)
    return printJson({
      events: events.map(eventJson),
      isCutOff,
      isCurrent,
      election: election ? eventJson(election) : null,
    })
  print(styled('The metadata quorum', 'bold'))
  if (isCutOff) print(styled('… older events are omitted: use --max for more', 'dim'))
  events.forEach(printEvent)
  if (!isCurrent)
    return printAdvice('\nNow: no available broker knows an active controller. "samsa status" shows the cause.')
  if (election === undefined) return print('\nNow: the active controller was elected before the history begins.')
  const { nodeId, epoch, timestamp } = election
  const time = `${localDay(timestamp)} ${clockTime(timestamp)}`
  print(
    `\nNow: ${nodeId === null ? 'the same node' : `node ${nodeId}`} has been the active controller since ${time} (epoch ${epoch}).`,
  )
}
