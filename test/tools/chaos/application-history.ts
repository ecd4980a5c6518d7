/** Builds short histories of an application with one input partition. Record `n` has the id `n` and the offset `n`. */
import type { ApplicationEvent, ProcessEvent, ResultEvent } from '../../../lib/tools/chaos/core/application/events.ts'
import { Observation } from '../../../lib/tools/chaos/core/application/observation.ts'
import { judge } from '../../../lib/tools/chaos/core/application/verdict.ts'

const orders = { topic: 'orders', partition: 0 }

/** A history in which each step takes 100 ms. */
export class History {
  readonly seen = new Observation()
  #t = 0
  #members = 0
  #offset = 0
  #group = 'billing'

  constructor(settings: Partial<ApplicationEvent> = {}) {
    const run = { seed: 1, seconds: 10, kinds: ['app-kill'], name: 'billing.js', processes: 1, wallClock: 0 }
    const topics = { in: ['orders'], out: ['invoices'], match: 'id' }
    this.seen.add({ e: 'application', version: 1, expect: 'exactly-once', ...run, ...topics, ...settings })
    this.start()
  }

  wait(ms: number): this {
    this.#t += ms
    return this
  }

  /** Sends one record of each of these kinds. */
  send(...kinds: readonly number[]): this {
    for (const kind of kinds) {
      const [t, offset] = [this.#next(), this.seen.inputs.size]
      this.seen.add({ e: 'input', t, sent: t - 1, id: String(offset), key: 'k', ...orders, offset, kind })
    }
    return this
  }

  /** Writes one output for each of these records. */
  write(ids: readonly number[], fields: Partial<ResultEvent> = {}): this {
    for (const id of ids) {
      const t = this.#next()
      const place = { topic: 'invoices', partition: 0, offset: this.#offset++ }
      const producer = { transactional: false, idempotent: true, checksum: id }
      this.seen.add({ e: 'result', t, sent: t - 1, id: String(id), key: 'k', ...place, ...producer, ...fields })
    }
    return this
  }

  /** Adds lines to the output of the `--result` command. */
  store(...ids: readonly number[]): this {
    this.seen.add({ e: 'rows', since: this.#t, t: this.#next(), ids: ids.map(String) })
    return this
  }

  commit(offset: number): this {
    this.seen.add({ e: 'commit', t: this.#next(), group: this.#group, ...orders, offset })
    return this
  }

  process(what: ProcessEvent['what'], instance = 1): this {
    this.seen.add({ e: 'process', t: this.#next(), instance, what })
    return this
  }

  /** Starts the process, whose consumer is then assigned the partition. */
  start(group = this.#group): this {
    this.#group = group
    return this.process('started').assign()
  }

  /** Assigns the partition to a new member. */
  assign(): this {
    const members = [{ id: `member-${this.#members++}`, sessionMs: 6000, partitions: ['orders/0'] }]
    this.seen.add({ e: 'members', t: this.#next(), group: this.#group, coordinator: 1, members })
    return this
  }

  restart(): this {
    return this.process('killed').start()
  }

  /** Delivers a record to the application. */
  fetch(offset: number): this {
    this.seen.add({ e: 'delivered', t: this.#next(), ...orders, offset, count: 1 })
    return this
  }

  /** Injects the fault of a crash point. */
  at(point: string): this {
    const id = this.seen.faults.length
    this.seen.add({ e: 'fault', t: this.#next(), id, kind: point, nodes: [], what: point })
    if (point.endsWith(':kill')) this.process('killed').process('started')
    this.seen.add({ e: 'healed', t: this.#next(), id })
    this.seen.add({ e: 'point', t: this.#t, point, isReached: true })
    return point.endsWith(':kill') ? this.assign() : this
  }

  /** Kills node 2 for a moment. */
  killNode(): this {
    const id = this.seen.faults.length
    this.seen.add({ e: 'fault', t: this.#next(), id, kind: 'kill', nodes: [2], what: 'kill node 2' })
    this.seen.add({ e: 'healed', t: this.#next(), id })
    return this
  }

  /** Ends the run, and returns the verdict. */
  end(ending: 'idle' | 'stuck' = 'idle', elsewhere: readonly string[] = []) {
    this.seen.add({ e: 'judged', t: this.#next(), ending, elsewhere, missedFaults: 0, crashes: 0 })
    return judge(this.seen)
  }

  #next(): number {
    return (this.#t += 100)
  }
}
