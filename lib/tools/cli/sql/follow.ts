/** `samsa sql --follow` */
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { Range } from '../../../client/consumer/ranges.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import type { Query } from '../../../sql/syntax.ts'
import { FollowRun } from '../../sql/continuous/follow-run.ts'
import type { Side } from '../../sql/join-condition.ts'
import { MemoryGuard } from './memory-guard.ts'
import { type Execution, type ResultOutput, sayWarning } from './result-output.ts'
import type { TopicReader } from './topic-reader.ts'

/** How often a continuous query prints its changes. */
const printMs = 200

/** Compiles a continuous query. Throws SqlError. */
export function prepareFollow(query: Query): Execution {
  const memory = new MemoryGuard()
  const run = new FollowRun(query, Date.now(), { onWarning: sayWarning, checkMemory: memory.checkSometimes })
  return (reader, output) => new Follower(run, memory, reader, output).follow()
}

class Follower {
  readonly #run: FollowRun
  readonly #memory: MemoryGuard
  readonly #reader: TopicReader
  readonly #output: ResultOutput
  /** The time spent waiting for records. Time in which the output or the process was blocked does not count. */
  #quietMs = 0
  #printing: Promise<void> = Promise.resolve()

  constructor(run: FollowRun, memory: MemoryGuard, reader: TopicReader, output: ResultOutput) {
    this.#run = run
    this.#memory = memory
    this.#reader = reader
    this.#output = output
  }

  async follow(): Promise<void> {
    const [run, reader] = [this.#run, this.#reader]
    const { query, joins, firstTimestamp, grouping } = run.compiled
    const first = await reader.rangesOf(query.source.topic, firstTimestamp)
    // A topic that is read several times has the same end each time, so that its new records are fetched only once.
    const ends = new Map([[query.source.topic, first]])
    for (const { source, side } of joins) {
      const [whole, known] = [await reader.rangesOf(source.topic), ends.get(source.topic)]
      const ranges =
        known === undefined ? whole : whole.map((range, index) => ({ ...range, to: known[index]?.to ?? 0 }))
      ends.set(source.topic, known ?? whole)
      for await (const chunk of reader.stored(ranges)) this.#add(side, chunk)
    }
    for await (const chunk of reader.stored(first)) {
      this.#add(0, chunk)
      if (grouping === undefined) await this.#print(performance.now())
    }
    if (!reader.ended.signal.aborted) run.caughtUp()
    const { missingFields } = run.compiled
    if (missingFields !== undefined) sayWarning(missingFields)
    await Promise.all([this.#readLive([...ends.values()].flat()), this.#printPeriodically()])
    await this.#print(Infinity)
    for (const warning of run.compiled.warnings) if (warning !== missingFields) sayWarning(warning)
  }

  #add(side: Side, chunk: RecordChunk): void {
    this.#memory.check()
    for (const record of chunk.records) this.#run.add(side, new FetchedRecord(chunk, record))
    if (chunk.records.length > 0 && this.#run.advancesTime(side)) this.#quietMs = 0
  }

  async #readLive(ranges: readonly Range[]): Promise<void> {
    const { query, joins } = this.#run.compiled
    for await (const chunk of this.#reader.after(ranges)) {
      for (const { source, side } of joins) if (chunk.topic === source.topic) this.#add(side, chunk)
      if (chunk.topic === query.source.topic) this.#add(0, chunk)
      // A slow reader of the output must not make rows pile up in memory.
      await this.#printing
    }
  }

  async #printPeriodically(): Promise<void> {
    while (!this.#reader.ended.signal.aborted) {
      await (this.#printing = this.#print(performance.now()))
      await this.#reader.cluster.delay(printMs)
      this.#run.quiet((this.#quietMs += printMs))
    }
  }

  async #print(now: number): Promise<void> {
    await this.#output.write(this.#run.take(now))
    await this.#output.end()
    if (this.#run.isDone) this.#reader.ended.abort()
  }
}
