/** A table that is read from a topic and joined with a stream. It finds the row that was valid at a record's time. */
import { duration } from '../../../common/quantities.ts'
import type { StepOf } from './graph.ts'
import { PartitionerCheck } from './partitioner-check.ts'
import { RecordSizeError } from './record-limits.ts'
import { RowVersions, versionsStore } from './row-versions.ts'
import { RowsAhead } from './rows-ahead.ts'
import { SavedTimes } from './step-time.ts'
import type { Context, OperatorHost } from './steps.ts'
import type { StateValue, Store, Subtopology } from './types.ts'
import type { Problem } from './warnings.ts'

const defaultHistoryMs = 3_600_000

/** One partition of a joined table. */
export class JoinedTable {
  readonly #name: string
  readonly #host: OperatorHost
  readonly #historyMs: number
  readonly #looksAhead: boolean
  readonly #ahead: RowsAhead
  /** Undefined if the program has no permission to create the changelog of the versions. */
  readonly #history: { readonly versions: RowVersions; readonly saved: SavedTimes } | undefined
  readonly #partitioners: PartitionerCheck
  readonly #problems: ReturnType<typeof problemsOf>
  /** The lowest timestamp in the table. Older records would have found it empty. */
  #firstRowAt: number
  /** The latest time at which a row was replaced. Newer records need only the current rows. */
  #changedAt: number

  /** `offset` is the table's committed offset. */
  constructor(step: StepOf<'table'>, store: Store, part: Subtopology, host: OperatorHost, offset: number) {
    const { state, partition } = host
    const versions = versionsStore(step.name)
    this.#name = step.name
    this.#host = host
    this.#historyMs = step.historyMs ?? defaultHistoryMs
    this.#looksAhead = step.looksAhead ?? true
    this.#ahead = new RowsAhead(state, store)
    this.#history = part.stores.some(({ name }) => name === versions)
      ? { versions: new RowVersions(state, versions), saved: new SavedTimes(state, versions) }
      : undefined
    const hasSourceStream = part.inputs.some(({ kind }) => kind === 'stream')
    this.#partitioners = new PartitionerCheck(partition, part.partitions, hasSourceStream ? undefined : 'murmur2')
    this.#problems = problemsOf(step.name, this.#historyMs)
    const [firstRowAt = offset > 0 ? -Infinity : Infinity, changedAt = -Infinity] = this.#history?.saved.restored ?? []
    this.#firstRowAt = firstRowAt
    this.#changedAt = changedAt
  }

  /** Notes that a record of the table's topic has replaced `before` with `row`. */
  update(key: string, before: StateValue | undefined, row: StateValue | null, about: Context): void {
    const { time, offset } = about
    this.#partitioners.add('rows', key)
    // A deleted row stays deleted until the key's next row is due.
    this.#ahead.pass(row === null && before !== undefined ? Infinity : offset, key)
    this.#firstRowAt = Math.min(this.#firstRowAt, time)
    const versions = this.#history?.versions
    // With look-ahead, a key's first row also serves older records, so loading a table stores no versions.
    if (versions === undefined || (before === undefined && this.#looksAhead && !versions.has(key))) return
    this.#changedAt = Math.max(this.#changedAt, time)
    try {
      versions.add(key, before, time)
    } catch (error) {
      if (!(error instanceof RecordSizeError)) throw error
      this.#host.warn(
        { summary: `replaced a row of "${this.#name}" that is too large to keep`, remedy: error.remedy },
        about,
      )
    }
  }

  /** Returns the row to join a record with. */
  rowFor(key: string, about: Context): StateValue | undefined {
    this.#partitioners.add('records', key)
    const row = this.#find(key, about)
    if (row === undefined && this.#partitioners.hasMismatch) this.#host.warn(this.#problems.partitioners, about)
    return row
  }

  #find(key: string, about: Context): StateValue | undefined {
    const { time } = about
    const versions = this.#history?.versions
    if (time < this.#changedAt && (time >= this.#firstRowAt || !this.#looksAhead)) {
      const behindMs = this.#host.time - time
      if (behindMs > this.#historyMs) this.#host.warn(this.#problems.history, about, behindMs)
      const version = versions?.at(key, time)
      if (version !== undefined) return version.row
    }
    const current = this.#host.state.get(this.#name, 0, key)
    if (current !== undefined || !this.#looksAhead) return current
    const ahead = this.#ahead.get(key)
    return ahead === undefined || versions?.has(key) === true ? undefined : ahead
  }

  readonly advance = (time: number): boolean => this.#history?.versions.expire(time - this.#historyMs) ?? true

  readonly save = (): void => {
    if (this.#firstRowAt < Infinity) this.#history?.saved.save([this.#firstRowAt, this.#changedAt])
  }
}

function problemsOf(table: string, historyMs: number): Readonly<Record<'partitioners' | 'history', Problem>> {
  return {
    partitioners: {
      summary: `found no row in "${table}", whose keys are partitioned differently than the stream's keys`,
      remedy: `Read the table with table('${table}', codec, { repartition: true }).`,
    },
    history: {
      summary: `may have been joined with a newer version of a row in "${table}"`,
      remedy: `To keep older versions, increase the table's "history" (now ${duration(historyMs)}).`,
    },
  }
}
