/** Composes the status of a capture task: the slot, the progress of snapshots, and the warnings. */
import { backoffMs } from '../../../../common/backoff.ts'
import { shellWord } from '../../../../common/shell-word.ts'
import { delay } from '../../../../io/delay.ts'
import { firstOf } from '../../waiting.ts'
import { Warnings } from '../../warnings.ts'
import type { PgClient } from '../pg.ts'
import { dotted, readState } from './catalog.ts'
import { topicOfName } from './events.ts'
import type { Gap, Ledger } from './ledger.ts'
import type { Context } from './recorder.ts'
import { replacementProblem } from './replacements.ts'

const responseMs = 10_000
const maxCatalogWarnings = 100

/** Returns the delay after the given number of checks of the database. It starts short and grows. */
export function checkDelayMs({ config }: Context, checks: number): number {
  const longest = Math.min(10_000, Math.max(10, Number(config['status.update.interval.ms']) || 10_000))
  return backoffMs(checks, Math.min(1000, longest), longest)
}

/** The status of one task. */
export class CaptureStatus {
  readonly #context: Context
  readonly #ledger: Ledger
  readonly #warnings = new Warnings()
  #catalog: ReadonlySet<string> = new Set()
  #slot: readonly string[] = []
  #last = ''
  #published: readonly Gap[] | undefined
  /** The process id of the connection that creates a slot, which may have to wait for other transactions. */
  backend = 0

  constructor(context: Context, ledger: Ledger) {
    this.#context = context
    this.#ledger = ledger
  }

  /** Logs a warning and shows it until the task stops. It replaces an earlier warning on the same subject. */
  warn(subject: string, text: string): void {
    if (!this.#warnings.set(subject, text)) return
    this.log(text)
    this.report()
  }

  withdraw(subject: string): void {
    this.#warnings.delete(subject)
  }

  /** Shows why the connection has ended. */
  fail(reason: string): void {
    this.#slot = []
    this.#warnings.set('failure', reason)
    // A repeated report lets the worker notice a changed password file.
    this.#last = ''
    this.report()
  }

  /** Replaces the warnings that follow from the current catalog. */
  setCatalogWarnings(messages: readonly string[]): void {
    for (const text of messages) if (!this.#catalog.has(text)) this.log(text)
    this.#catalog = new Set(messages)
    this.report()
  }

  log(reason: string): void {
    this.#context.logger.warn({ reason }, 'some data cannot be captured')
  }

  /** Updates the task's status if it has changed. */
  report(): void {
    const { name, report } = this.#context
    const { warnings, gaps, replacements } = this.#ledger
    const advice = `${this.#remedyFor(gaps)}, and "samsa connect dismiss ${name}" clears the warnings about copies`
    if (gaps !== this.#published) this.#publish(gaps)
    const omitted = this.#catalog.size - maxCatalogWarnings
    const text = [
      ...this.#slot,
      ...this.#progress(),
      ...Array.from(replacements.keys(), (table) => `replacing ${table}`),
      ...[...this.#catalog].slice(0, maxCatalogWarnings),
      ...(omitted > 0 ? [`${omitted} more warnings are in the log`] : []),
      ...this.#warnings.messages,
      ...(warnings.length > 0 ? [...warnings, advice] : []),
    ].join('; ')
    if (text !== this.#last) report((this.#last = text))
  }

  /** Reports the slot's retained WAL, or the transaction that blocks a new slot, until `signal` is aborted. */
  async watch(client: PgClient, signal: AbortSignal): Promise<void> {
    const { config, clock } = this.#context
    const name = config['slot.name']
    for (let checks = 1; !signal.aborted; checks++) {
      const reading = readState(client, name, this.backend).catch(() => undefined)
      const state = await firstOf(reading, clock, responseMs, signal)
      if (signal.aborted) return
      if (state === undefined) this.#slot = ['the database is not responding']
      else if (state.waitsFor !== null) this.#slot = [`waiting for ${state.waitsFor}`]
      else this.#slot = [`slot ${name} retains ${state.keeps ?? '0 bytes'} of WAL`]
      // If the server were still failing, it would have caused another reconnect by now.
      if (checks === 3) this.withdraw('failure')
      this.report()
      await delay(clock, checkDelayMs(this.#context, checks), signal)
    }
  }

  /** Names the command that repairs the copies. A table that cannot be replaced needs an empty copy first. */
  #remedyFor(gaps: readonly Gap[]): string {
    const { name, config, topics } = this.#context
    const captured = new Set([...this.#ledger.tables.values()].map((table) => table.name))
    const tables = [...new Set(gaps.flatMap((gap) => (captured.has(gap.name) ? gap.name : [])))]
    const replaceable = tables.filter((table) => replacementProblem(config, this.#ledger, topics, table) === undefined)
    const command = `samsa connect snapshot ${name}`
    if (replaceable.length === tables.length)
      return `"${command} ${tables.map(shellWord).join(' ') || 'TABLE'} --replace" makes the copies equal again`
    return `"${command} TABLE" sends a table again, and with --replace also removes surplus rows if the table has a key and its own topic`
  }

  /** Lets the queries that read a topic show its warnings. */
  #publish(gaps: readonly Gap[]): void {
    const { config, topics } = this.#context
    this.#published = gaps
    topics.publishWarnings(
      gaps.flatMap((gap) => {
        const topic = gap.name === '' ? undefined : topics.topicOf(topicOfName(config['topic.prefix'], gap.name))
        return gap.name !== '' && topic === undefined ? [] : { topic, text: `${gap.text}; ${this.#remedyFor([gap])}` }
      }),
    )
  }

  #progress(): readonly string[] {
    const pending = [...this.#ledger.pending.values()]
    const table = pending.find(({ snapshot }) => snapshot?.rows !== 0) ?? pending[0]
    if (table === undefined) return []
    const others = pending.length > 1 ? `, ${pending.length} tables unfinished` : ''
    return [`snapshot of ${dotted(table)}: ${table.snapshot?.rows} rows read${others}`]
  }
}
