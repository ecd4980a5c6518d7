/** Records the application's inputs and results, keyed by the id that links a result to its input. */
import type { FetchedBatch, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { crc32c } from '../../../common/crc32c.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { isTransactional, producerId } from '../../../common/record-batch.ts'
import type { Links } from '../core/application/baseline.ts'
import { serialsIn } from '../core/application/ids.ts'
import { linkingPlace, type MatchedRecord, serialsByPlace, stringsOf } from '../core/application/match.ts'
import { commandDestination, requestSource } from '../core/application/observation.ts'
import { type MadeRecord, maxSampleRecords, type Workload } from '../core/application/sample.ts'
import type { StoredRecord } from './feeder.ts'
import type { ApplicationRecorder } from './recorder.ts'

interface SentRecord {
  readonly id: string
  readonly kind: number
  readonly timestamp: Timestamp
  /** The key of a request whose order is checked. */
  orderKey: string | null
}

/** The maximum number of locations of ids that are remembered for suggestions. */
const maxPlaces = 5

/** Collects the inputs and results of one run. Output that stems from an earlier run is not linked to any input. */
export class Results {
  readonly #workload: Workload
  readonly #recorder: ApplicationRecorder
  /** The wall-clock time at which the run started. */
  readonly #wallClock: Timestamp
  readonly #sent = new Map<number, SentRecord>()
  /** The last output of the `--result` command, and how often each id occurs in it. */
  readonly #printed: { readonly line: string; readonly ids: readonly string[] }[] = []
  readonly #printedCounts = new Map<string, number>()
  /** The first records that were sent, or all of them if the state is checked. */
  readonly examples: MadeRecord[] = []
  readonly links: ReadonlyMap<string, Links>
  /** The time at which the last result was read, and the last time that an input record got its first result. */
  lastAt: Millis = 0
  lastNewAt: Millis = 0
  /** The time at which the newest input record with a result was sent. */
  newestInputAt: Millis = -Infinity

  constructor(workload: Workload, recorder: ApplicationRecorder, wallClock: Timestamp) {
    this.#workload = workload
    this.#recorder = recorder
    this.#wallClock = wallClock
    this.links = new Map(
      recorder.seen.destinations.map((name) => [
        name,
        { linked: 0, unlinked: 0, example: undefined, places: new Set() },
      ]),
    )
  }

  /** The number of records that were sent. */
  get sent(): number {
    return this.#sent.size
  }

  /** Whether some records have not been read back from their input topic yet. */
  get hasUnreadInput(): boolean {
    const { begun, inputs } = this.#recorder.seen
    return begun?.sendsRequests !== true && inputs.size < this.#sent.size
  }

  /** The stored input of a run whose state is checked. */
  get stored(): readonly StoredRecord[] {
    return this.examples.flatMap((record) => {
      const [input, sent] = [this.#recorder.seen.inputs.get(record.id), this.#sent.get(record.serial)]
      return input && sent ? [{ record, partition: input.partition, timestamp: sent.timestamp }] : []
    })
  }

  /** The number of results that belong to an input record. */
  get linked(): number {
    return [...this.links.values()].reduce((sum, { linked }) => sum + linked, 0)
  }

  /** Registers a record before it is sent, because its output may be read before the record itself. */
  onSend(record: MadeRecord, timestamp: Timestamp): void {
    const { requiresOrder, stateOption } = this.#recorder.seen.begun ?? {}
    const orderKey = requiresOrder === true && record.key !== null ? Buffer.from(record.key).toString() : null
    this.#sent.set(record.serial, { id: record.id, kind: record.kind, timestamp, orderKey })
    if (stateOption !== undefined || this.examples.length < maxSampleRecords) this.examples.push(record)
  }

  /** Records the outcome of a request. A failed request may still take effect, and in any order. */
  onResponse({ serial }: MadeRecord, outcome: 'accepted' | 'failed'): void {
    const request = this.#sent.get(serial) as SentRecord
    if (outcome === 'accepted') this.#admit(request)
    else request.orderKey = null
  }

  /** Records a request of `--send` as an input. Its full output is expected once it is accepted or has any output. */
  #admit({ id, kind, timestamp, orderKey: key }: SentRecord): void {
    const { begun, inputs } = this.#recorder.seen
    if (begun?.sendsRequests !== true || inputs.has(id)) return
    const location = { topic: requestSource, partition: 0, offset: inputs.size }
    this.#recorder.add({
      e: 'input',
      t: this.#recorder.now(),
      id,
      key,
      ...location,
      sent: timestamp - this.#wallClock,
      kind,
    })
  }

  /** Records a batch from an input or output topic. */
  take(batch: FetchedBatch, { topic, partition, records }: RecordChunk): void {
    const t = this.#recorder.now()
    const links = this.links.get(topic)
    for (const record of records) {
      const found = serialsByPlace(stringsOf(record), (serial) => this.#sent.has(serial))
      const place = linkingPlace([...found.keys()], this.#workload.match)
      const location = { t, key: record.key?.toString() ?? null, topic, partition, offset: record.offset }
      const [input] = this.#workload.topics.includes(topic) ? this.#recordsOf([...found.values()].flat()) : []
      if (input !== undefined && !this.#recorder.seen.inputs.has(input.id)) {
        const { id, kind, timestamp } = input
        this.#recorder.add({ e: 'input', id, ...location, sent: timestamp - this.#wallClock, kind })
        continue
      }
      if (links === undefined) continue
      for (const name of found.keys()) if (links.places.size < maxPlaces) links.places.add(name)
      if (place === undefined) {
        links.unlinked++
        links.example ??= record
        continue
      }
      const producer = { transactional: isTransactional(batch.bytes), idempotent: producerId(batch.bytes) >= 0 }
      for (const linked of this.#recordsOf(found.get(place) ?? [])) {
        const { id, timestamp } = linked
        this.#noteInput(linked)
        // Use the timestamp as the send time only if it is plausible. Kafka Streams and some other applications copy
        // the input's timestamp, or use an event time.
        const isOwnTime = record.timestamp > timestamp && record.timestamp - this.#wallClock <= t + 1
        const sent = isOwnTime ? Math.min(record.timestamp - this.#wallClock, t - 0.1) : t
        this.#count(links, t, !this.#recorder.seen.results.has(id))
        this.#recorder.add({ e: 'result', id, ...location, sent, checksum: checksumOf(record), ...producer })
      }
    }
  }

  /** The ids in the last output of the `--result` command. */
  get printedIds(): readonly string[] {
    return this.#printed.flatMap(({ ids }) => ids)
  }

  /**
   * Records the lines that the `--result` command printed. Its last run started at `since`. Most outputs only extend
   * the one before, so the lines that both start with are not examined again.
   */
  takeLines(lines: readonly string[], since: Millis): void {
    const t = this.#recorder.now()
    const links = this.links.get(commandDestination) as Links
    const [printed, counts, { rows }] = [this.#printed, this.#printedCounts, this.#recorder.seen]
    const changed = printed.findIndex(({ line }, index) => line !== lines[index])
    for (const id of changed < 0 ? [] : printed.splice(changed).flatMap(({ ids }) => ids))
      counts.set(id, (counts.get(id) ?? 0) - 1)
    const added: string[] = []
    for (const line of lines.slice(printed.length)) {
      const inputs = this.#recordsOf(serialsIn(line))
      printed.push({ line, ids: inputs.map(({ id }) => id) })
      for (const input of inputs) {
        this.#noteInput(input)
        const before = counts.get(input.id) ?? 0
        counts.set(input.id, before + 1)
        if (before >= (rows.get(input.id)?.length ?? 0)) added.push(input.id)
      }
    }
    const unlinked = printed.filter(({ ids }) => ids.length === 0)
    links.unlinked = unlinked.length
    links.example = { key: null, value: Buffer.from(unlinked.at(-1)?.line ?? ''), headers: [] }
    for (const id of added) this.#count(links, t, !rows.has(id))
    if (added.length > 0) this.#recorder.add({ e: 'rows', t, since, ids: added })
  }

  #count(links: Links, t: Millis, isFirst: boolean): void {
    links.linked++
    this.lastAt = t
    if (isFirst) this.lastNewAt = t
  }

  #noteInput(record: SentRecord): void {
    this.#admit(record)
    this.newestInputAt = Math.max(this.newestInputAt, record.timestamp - this.#wallClock)
  }

  #recordsOf(serials: readonly number[]): readonly SentRecord[] {
    return [...new Set(serials)].flatMap((serial) => this.#sent.get(serial) ?? [])
  }
}

function checksumOf({ key, value, headers }: MatchedRecord): number {
  const parts = [key, value, ...headers.map((header) => header.value)]
  return parts.reduce((checksum: number, part) => (part === null ? checksum : crc32c(part, checksum)), 0)
}
