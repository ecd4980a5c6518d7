/** The keys of `samsa watch` that change a local cluster. */
import { stripVTControlCharacters } from 'node:util'
import type { Repair } from '../../../common/fault-table.ts'
import { faultText } from '../../../common/fault-text.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { repairNodes, runFault } from '../../chaos/fault-commands.ts'
import { failureOf } from '../../common/failure.ts'
import { localNodes } from '../../local-chaos/local-nodes.ts'
import { activeFaults } from '../../local-cluster/active-faults.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { readState, requireState } from '../../local-cluster/cluster-state.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'
import { leftoverNotes } from '../chaos/leftovers.ts'
import { type Load, type LoadResults, startLoad } from './load.ts'
import { loadText } from './screen.ts'

const faultKeys: Readonly<Record<string, 'kill' | 'pause' | 'isolate'>> = { k: 'kill', p: 'pause', i: 'isolate' }
/** The checker remembers every record, so a forgotten load must end. */
const longestLoadMs: Millis = 3_600_000

/** The actions on one cluster. Each one reports its equivalent command, or its failure. */
export class Actions {
  readonly #dir: string
  readonly #report: (message: string) => void
  readonly #pending = new Set<Promise<unknown>>()
  #load: Load | 'changing' | undefined
  #loadTimer: NodeJS.Timeout | undefined
  /** The sentences for the end of the command. */
  readonly #notes: string[] = []

  constructor(dir: string, report: (message: string) => void) {
    this.#dir = dir
    this.#report = report
  }

  get loadResults(): LoadResults | undefined {
    return typeof this.#load === 'object' ? this.#load.results() : undefined
  }

  /** Starts the action of a key, if it has one. */
  press(key: string, id: NodeId | undefined): void {
    const work = key === 'l' ? this.#toggleLoad() : id === undefined ? undefined : this.#actOn(key, id)
    if (work === undefined) return
    const pending = work.catch((error: unknown) => this.#report(`Failed: ${failureOf(error).message}`))
    this.#pending.add(pending)
    void pending.then(() => this.#pending.delete(pending))
  }

  /** Ends the load, and returns its results and the faults that remain. */
  async finish(): Promise<readonly string[]> {
    await Promise.all(this.#pending)
    if (this.#load !== undefined) await this.#toggleLoad()
    const state = await readState(this.#dir)
    if (state === undefined) return this.#notes
    const [processes, faults] = await Promise.all([localProcesses(state), activeFaults(state, 500)])
    const remaining = processes.flatMap(({ id, process }) => {
      const what = process === 'running' ? faultText(faults.get(id) ?? []) : process
      return what === '' ? [] : `node ${id} (${what})`
    })
    const advice = `"samsa chaos heal --all${dirFlag(this.#dir)}" repairs them.`
    return [...this.#notes, ...(remaining.length === 0 ? [] : [`Faults remain: ${remaining.join(', ')}. ${advice}`])]
  }

  async #actOn(key: string, id: NodeId): Promise<void> {
    const kind = Object.hasOwn(faultKeys, key) ? faultKeys[key] : undefined
    if (kind === undefined && key !== 'r') return
    const nodes = await localNodes(this.#dir, { timeout: 30, wait: false, warn: this.#report })
    const state = kind === undefined ? (await nodes.states()).get(id) : undefined
    const repair: Repair = state === 'gone' ? 'start' : state === 'paused' ? 'resume' : 'heal'
    const command = `$ samsa chaos ${kind ?? repair} ${id}${dirFlag(this.#dir)}`
    this.#report(command)
    await (kind === undefined
      ? repairNodes(nodes, repair, [String(id)])
      : runFault(nodes, { kind, words: [String(id)], parameters: {} }))
    this.#report(command)
  }

  async #toggleLoad(): Promise<void> {
    const running = this.#load
    if (running === 'changing') return
    clearTimeout(this.#loadTimer)
    this.#load = 'changing'
    try {
      if (running !== undefined) return await this.#stopLoad(running)
      this.#report('Starting a load.')
      this.#load = await startLoad(await requireState(this.#dir), this.#report)
      this.#loadTimer = setTimeout(() => this.press('l', undefined), longestLoadMs)
      this.#report(`Writing to topic ${this.#load.topic}. "samsa chaos run" checks such a load to its end.`)
    } finally {
      if (this.#load === 'changing') this.#load = undefined
    }
  }

  async #stopLoad(load: Load): Promise<void> {
    this.#notes.push(`${stripVTControlCharacters(loadText(load.results()))}.`)
    this.#report('Stopping the load.')
    if (await load.stop()) return this.#report(`Deleted topic ${load.topic}.`)
    const [note = ''] = leftoverNotes([load.topic], [], dirFlag(this.#dir))
    this.#notes.push(note)
    this.#report(note)
  }
}
