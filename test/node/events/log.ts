/** A metadata log in memory, with one entry per second. */
import { complete } from '../../../lib/common/steps.ts'
import { eventsOf } from '../../../lib/node/events/derive.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { range } from '../../support/range.ts'
import { noChange } from '../controller/cluster.ts'
import { brokerRecord, partitionRecord } from '../metadata/plain-records.ts'

export class Log {
  readonly entries = []
  /** The image before each entry, and after the last one. */
  readonly images = [emptyImage]
  epoch = 0
  startOffset = 0

  get image() {
    return this.images.at(-1)
  }

  /** Appends an entry, and returns its events. */
  add(...records) {
    const { epoch, entries, image: before } = this
    entries.push({ offset: entries.length, epoch, timestamp: entries.length * 1000, records })
    this.images.push(replay(before, [{ epoch, records }]).image)
    return this.eventsAt(entries.length - 1)
  }

  eventsAt(offset: number) {
    const entry = this.entries[offset]
    const events = complete(eventsOf(entry, this.images[offset], this.images[offset + 1]))
    return JSON.parse(JSON.stringify(events.map((event) => ({ offset, timestamp: entry.timestamp, ...event }))))
  }

  events(from = 0, to = this.entries.length) {
    return range(to - from).flatMap((index) => this.eventsAt(from + index))
  }

  async *history(from: number) {
    yield* this.entries.slice(Math.max(from, this.startOffset))
  }
}

export const topic = (name: string, topicId = `id-${name}`, partitions = 1) => [
  { type: 'topic', topicId, name },
  ...range(partitions).map((partition) => partitionRecord(topicId, partition, [1, 2, 3], 5)),
]

export const change = (what: object) => ({ ...noChange, topicId: 'id-a', partition: 0, ...what })

export const registered = (brokerId: number) =>
  brokerRecord(brokerId, { brokerEpoch: 0, incarnationId: 'i', directoryId: 'd' })

export const fenced = (brokerId: number, isFenced = true) => {
  return {
    type: 'fenceBroker',
    brokerId,
    brokerEpoch: 0,
    fenced: isFenced,
    reason: isFenced ? 'connectionLost' : undefined,
  }
}

export const config = (resourceType: string, resourceName: string, name: string, value?: string) => {
  return { type: 'config', resourceType, resourceName, name, value }
}
