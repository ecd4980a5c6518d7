/** Runs the PostgreSQL source without a cluster. Every batch counts as committed immediately. */
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { postgresChanges } from '../../../lib/tools/connect/connectors/postgres-changes.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import type { Data, SourceCoordinates, SourcePosition, SourceRecord } from '../../../lib/tools/connect/types.ts'
import { until, within } from '../../support/waiting.ts'
import type { DatabaseServer } from './databases.ts'

/** Returns the change event of a record, or null for a tombstone. */
export const payload = ({ value }: SourceRecord) => value.data as Readonly<Record<string, Data>> | null

/** Returns a config with the connection settings that every task needs. */
export const taskTexts = ({ port }: DatabaseServer, config: Readonly<Record<string, string>>) =>
  new Map(
    Object.entries({
      'database.hostname': '127.0.0.1',
      'database.port': String(port),
      'database.user': 'postgres',
      'database.dbname': 'postgres',
      'topic.prefix': 'shop',
      'status.update.interval.ms': '200',
      ...config,
    }),
  )

/** A source task. It can be started only once. */
export class SourceTask {
  readonly records: SourceRecord[] = []
  /** The size of each batch. */
  readonly batches: number[] = []
  /** The status messages that the source has reported. */
  readonly reports: string[] = []
  /** The reasons why rows were skipped. If undefined, a bad row fails the task. */
  readonly rejected: string[] | undefined
  offset: SourceCoordinates | undefined
  /** The offsets of the other source partitions. Without them, `offset` looks like an offset of Samsa 0.6. */
  ledger = new Map<string, SourcePosition>()
  readonly #server: DatabaseServer
  readonly #end = new AbortController()
  #done: Promise<void> = Promise.resolve()

  constructor(server: DatabaseServer, tolerance: 'none' | 'all' = 'none') {
    this.#server = server
    this.rejected = tolerance === 'all' ? [] : undefined
  }

  /** Takes over the stored state of a stopped task. */
  resume(previous: SourceTask | undefined): this {
    this.offset = previous?.offset
    this.ledger = new Map(previous?.ledger)
    return this
  }

  /** The task reads nothing more until the result of `afterBatch` has resolved. */
  async start(config: Readonly<Record<string, string>>, limit = Infinity, afterBatch = undefined): Promise<void> {
    const texts = taskTexts(this.#server, config)
    const source = await postgresChanges.open({
      name: 'test',
      task: 0,
      config: settingValues(postgresChanges.settings, texts),
      texts,
      logger: silentLogger,
      clock: systemClock,
      report: (detail) => this.reports.push(detail),
      offset: () => this.offset,
      offsets: () => [...this.ledger.values()],
      // The records reach no cluster, so there are no topics to look at.
      topics: { topicOf: String, otherWriters: () => [], partitionCounts: async () => new Map(), publishWarnings() {} },
      warn: (text) => this.reports.push(text),
      reject: (reason) => {
        if (this.rejected === undefined) return Promise.reject(reason)
        this.rejected.push(reason.message)
        return Promise.resolve()
      },
    })
    this.#done = (async () => {
      for await (const batch of source.read(this.#end.signal)) {
        const records = batch.filter((item) => 'topic' in item)
        this.records.push(...records)
        this.batches.push(records.length)
        for (const { position } of batch.filter((item) => Object.keys(item.position.partition).length > 1))
          if (position.offset === null) this.ledger.delete(JSON.stringify(position.partition))
          else this.ledger.set(JSON.stringify(position.partition), position as SourcePosition)
        const position = batch.at(-1)?.position
        this.offset = position?.offset
        if (position !== undefined) await source.stored?.([position])
        if (this.records.length >= limit) return
        await afterBatch?.(records)
      }
    })()
    this.#done.catch(() => undefined)
  }

  /** Waits until no snapshot is requested or unfinished. */
  snapshotsEnded(): Promise<unknown> {
    const isBusy = () => /"(snapshot|request)\\?":/.test(JSON.stringify([...this.ledger.values()]))
    return this.until('the snapshots have ended', () => this.offset?.['lsn'] !== undefined && !isBusy(), 120_000)
  }

  has(count: number): Promise<unknown> {
    return this.until(`${count} records, not ${this.records.length}`, () => this.records.length >= count)
  }

  /** Waits for a condition, and throws if the task fails first. */
  until(what: string, condition: () => boolean, limitMs = 60_000): Promise<unknown> {
    const work = async (): Promise<boolean> => {
      await Promise.race([this.#done, new Promise((resolve) => setTimeout(resolve, 5))])
      return condition()
    }
    return until(what, work, limitMs)
  }

  /** Waits until the source has read everything. */
  ended(): Promise<void> {
    return within('the source ends', this.#done)
  }

  async stop(): Promise<void> {
    this.#end.abort()
    await within('the source stops', this.#done, 3000)
  }
}
