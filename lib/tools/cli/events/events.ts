/** `samsa events`: lists or follows the events of the metadata log. */
import { isHistoryUnsupported } from '../../../client/admin/history.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { type EventFilter, selectedPart } from '../../../client/events/event-filter.ts'
import {
  type EventPage,
  type EventQuery,
  EventReader,
  ReplacedClusterError,
  shorterLogText,
} from '../../../client/events/event-reader.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { interruption } from '../shared/interruption.ts'
import { printJson, say } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import { eventJson, printEvent } from './event-output.ts'
import type { EventsFlags } from './flags.ts'

/** The number of stored events that a follower prints by default, as `tail` does. */
const followedTail = 10

/** Prints the selected events, oldest first. */
export async function events(flags: EventsFlags): Promise<number> {
  checkFlags(flags)
  const query = { from: flags.from ?? 0, since: flags.since ?? -1, wantsRecords: flags.records === true }
  const output = new Output(flags)
  if (flags.data !== undefined) await readDirectory(flags.data, query, output)
  else await withDiagnosedCluster(flags, (cluster, timeoutMs) => readCluster(cluster, query, output, flags, timeoutMs))
  return flags.follow === true ? exit.interrupted : exit.ok
}

function checkFlags({ follow, until, since, data, records, topic, node, kind }: EventsFlags): void {
  if (follow === true && (until ?? data) !== undefined)
    throw usageFailure(`--follow cannot be combined with ${data === undefined ? '--until' : '--data'}.`)
  if (records === true && (topic ?? node ?? kind) !== undefined)
    throw usageFailure(
      '--topic, --node and --kind select events, not records.',
      'Filter the output of --records --json instead.',
    )
  if ((since ?? -Infinity) > (until ?? Infinity)) throw usageFailure('--since is later than --until.')
}

async function readDirectory(directory: string, query: EventQuery, output: Output): Promise<void> {
  const [{ withStoppedNode }, { inspectStoppedNode }, { storedEvents }] = await Promise.all([
    import('../shared/stopped-directory.ts'),
    import('../../../node/start/disk/stopped-node.ts'),
    import('../../../node/start/disk/stopped-events.ts'),
  ])
  const read: Parameters<typeof withStoppedNode<void>>[1] = async ({ store: { metadata } }) => {
    for await (const range of storedEvents(metadata, query, (message) => say(`samsa: warning: ${message}.`)))
      output.add(range.events)
    output.endStored()
    const committedEnd = metadata.lineage?.committedEnd ?? 0
    if (committedEnd < metadata.endOffset)
      say(`The directory does not show whether the entries from offset ${committedEnd} on were committed.`)
    if (metadata.lostEntries)
      say(`The log has corrupt entries from offset ${metadata.endOffset} on, which are omitted.`)
  }
  await withStoppedNode(
    directory,
    read,
    'Omit --data to query the cluster, or stop the node first.',
    inspectStoppedNode,
  )
}

async function readCluster(
  cluster: Cluster,
  query: EventQuery,
  output: Output,
  flags: EventsFlags,
  timeoutMs: number,
): Promise<void> {
  const reader = new EventReader(cluster, query)
  let last: EventPage | undefined
  try {
    for await (last of reader.stored(timeoutMs)) output.add(last.events)
  } catch (error) {
    throw eventsFailure(error)
  }
  output.endStored()
  if (last?.seesCluster === false && !query.wantsRecords)
    say('The events of the cluster itself are omitted, because they need the permission to describe it.')
  if (last !== undefined && last.endOffset < query.from) say(shorterLogText(last.endOffset, query.from))
  if (flags.follow === true) return Promise.race([follow(reader, output), interruption()])
  if (last?.hasController === false) say(noController)
}

const noBroker = 'No broker is responding to the request for events. Retrying.'
const noController = 'No available broker knows an active controller, so the latest events may be missing.'

/** Runs until the client is closed. Each interruption of the stream, and its end, is reported once. */
async function follow(reader: EventReader, output: Output): Promise<void> {
  let reported: string | undefined
  try {
    for await (const page of reader.follow()) {
      const problem = page === undefined ? noBroker : page.hasController ? undefined : noController
      if (problem !== reported) say(problem ?? 'The cluster is available again.')
      reported = problem
      output.add(page?.events ?? [])
    }
  } catch (error) {
    throw eventsFailure(error)
  }
}

/** Explains the errors of an `EventReader`. */
export function eventsFailure(error: unknown): unknown {
  if (error instanceof ReplacedClusterError)
    return new Failure(exit.conflict, 'the events cannot be continued from their last offset.', {
      advice: error.message,
    })
  const text = 'this cluster does not provide events. Only Samsa 0.9.0 and later releases do.'
  return isHistoryUnsupported(error) ? new Failure(exit.failed, text, { cause: error }) : error
}

/** Filters and prints events. With a limit, it holds back the newest stored events until all have been read. */
class Output {
  readonly #filter: EventFilter
  readonly #print: (event: MetadataEvent) => void
  #limit: number
  #held: MetadataEvent[] = []
  #selected = 0

  constructor({ since, until, kind, topic: topics, node: nodes, json, max, follow: follows, from }: EventsFlags) {
    this.#filter = { since, until, topics, nodes, kinds: kind?.map((name) => name.toLowerCase()) }
    this.#print = json === true ? (event) => printJson(eventJson(event)) : printEvent
    this.#limit = max ?? (follows === true && (since ?? from) === undefined ? followedTail : Infinity)
  }

  add(all: readonly MetadataEvent[]): void {
    for (const event of all.flatMap((one) => selectedPart(one, this.#filter) ?? [])) {
      this.#selected++
      if (this.#limit === Infinity) this.#print(event)
      else if (this.#held.push(event) > 2 * this.#limit) this.#held = this.#newest
    }
  }

  endStored(): void {
    const omitted = this.#selected - this.#limit
    if (omitted > 0) say(`Omitting ${plural(omitted, 'older event')}; --max shows more.`)
    else if (this.#selected === 0) say('No stored event matches.')
    for (const event of this.#newest) this.#print(event)
    this.#limit = Infinity
  }

  get #newest(): MetadataEvent[] {
    return this.#held.slice(Math.max(0, this.#held.length - this.#limit))
  }
}
