/** Implements `verify()` of a test cluster: the equivalent of `samsa chaos app` for a worker that the test starts. */
import { ApplicationRun } from '../chaos/application/run.ts'
import type { Expectation } from '../chaos/core/application/events.ts'
import { parseMatch } from '../chaos/core/application/match.ts'
import { recordMaker } from '../chaos/core/application/sample.ts'
import { findingLines, totalsText } from '../chaos/core/application/text.ts'
import type { ApplicationVerdict } from '../chaos/core/application/verdict.ts'
import {
  applicationFaultKinds,
  type FaultKind,
  faultKinds,
  noticedKinds,
  possibleKinds,
} from '../chaos/core/schedule.ts'
import type { ApplicationProcesses } from '../chaos/deps.ts'
import { Failure, exit, usageFailure } from '../common/failure.ts'
import { systemRandom } from '../../common/system-deps.ts'
import { localClientDeps } from '../local-cluster/node-client.ts'
import { act } from './chaos.ts'
import type { TestNodes } from './nodes.ts'

/** Duplicates the public type in index.ts, which must not export types from other files. */
interface VerifyOptions {
  readonly in: string | readonly string[]
  readonly out: string | readonly string[]
  readonly match?: string
  readonly expect?: Expectation
  readonly seconds?: number
  readonly rate?: number
  readonly seed?: number
  readonly faults?: readonly string[]
  readonly sample?: readonly object[]
}

type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'

interface WorkerProcess {
  readonly exitCode: number | null
  readonly signalCode: string | null
  kill(signal?: Signal): boolean
  once(event: 'exit', listener: (code: number | null) => void): unknown
}

type Worker = WorkerProcess | (() => unknown)
type StartWorker = () => Worker | undefined | void | Promise<Worker | undefined | void>

/** Duration of the initial run without faults. */
const cleanMs = 1000

/** Runs the worker first without faults and then with them. Throws Failure with the verdict if a run fails. */
export async function verify(nodes: TestNodes, options: VerifyOptions, start: StartWorker): Promise<void> {
  const workers = new Workers(start)
  const seed = options.seed ?? systemRandom.below(1_000_000_000)
  const run = async (kinds: readonly FaultKind[], durationMs: number): Promise<void> => {
    const chaos = new ApplicationRun(
      { ...runOptions(nodes, options, seed), kinds, durationMs },
      { ...runDeps(nodes), application: workers },
      new AbortController().signal,
    )
    const verdict = await chaos.run().finally(() => workers.stop())
    if (!verdict.passed) throw verdictFailure(verdict, findingLines(verdict, chaos.seen.judged), kinds.length > 0, seed)
  }
  await run([], cleanMs)
  const requested = options.faults?.map(kindOf) ?? noticedKinds
  const kinds = possibleKinds(requested, nodes.ids.length).filter((kind) => kind !== 'kill-all')
  // An in-process worker can only be stopped gracefully, not killed or paused.
  await run(
    kinds.filter((kind) => workers.areProcesses || (kind !== 'app-kill' && kind !== 'app-pause')),
    (options.seconds ?? 10) * 1000,
  )
}

function kindOf(word: string): FaultKind {
  const allKinds = [...applicationFaultKinds, ...faultKinds]
  const kind = allKinds.find((candidate) => candidate === word)
  if (kind === undefined) throw usageFailure(`"${word}" is not a kind of fault.`, `Use ${allKinds.join(', ')}.`)
  return kind
}

function runOptions(nodes: TestNodes, options: VerifyOptions, seed: number) {
  const match = parseMatch(options.match ?? 'id')
  if (match === undefined) throw usageFailure(`match is "${options.match}", which is not a valid record field.`)
  const sample = options.sample?.map((document) => ({ document }))
  const firstId = Math.floor(Date.now() / 10) % 2_000_000_000
  const brokers = [...nodes.running.values()].flatMap(({ nodeId, client }) =>
    client === undefined ? [] : [{ id: nodeId, host: client.host, port: client.port }],
  )
  return {
    seed,
    match,
    brokers,
    name: 'the worker',
    nodes: nodes.ids,
    in: [options.in].flat(),
    out: [options.out].flat(),
    make: recordMaker(match, sample, firstId, 100),
    expect: options.expect ?? 'exactly-once',
    rate: options.rate ?? 50,
    pauseMs: 500,
    partitions: 3,
    startMs: 10_000,
    patienceMs: 15_000,
  }
}

function runDeps(nodes: TestNodes) {
  const on = (action: string) => (node: number) => act(nodes, action, String(node), {})
  return {
    client: localClientDeps('memory'),
    actions: {
      kill: on('kill'),
      pause: on('pause'),
      resume: on('resume'),
      start: on('start'),
      stop: on('stop'),
      isolate: on('isolate'),
      split: (groups: readonly (readonly number[])[]) =>
        act(nodes, 'split', groups.map((ids) => ids.join()).join('/'), {}),
      slow: (node: number, { delayMs, loss }: { readonly delayMs: number; readonly loss: number }) =>
        act(nodes, 'slow', String(node), { delay: `${delayMs}ms`, loss: `${Math.round(loss * 100)}%` }),
      diskFull: on('disk-full'),
      diskSlow: (node: number, delayMs: number) => act(nodes, 'disk-slow', String(node), { delay: `${delayMs}ms` }),
      skew: (node: number, byMs: number) => act(nodes, 'skew', String(node), { by: `${byMs < 0 ? '' : '+'}${byMs}ms` }),
      heal: () => act(nodes, 'heal', 'all', {}),
    },
    controller: () => Promise.resolve(undefined),
    processes: () =>
      Promise.resolve(new Map(nodes.ids.map((id) => [id, nodes.running.has(id) ? 'running' : 'gone'] as const))),
    append: () => undefined,
  }
}

function verdictFailure(
  verdict: ApplicationVerdict,
  lines: readonly string[],
  hadFaults: boolean,
  seed: number,
): Failure {
  const last = hadFaults ? `To reproduce, use seed: ${seed}` : 'This failed with no faults injected.'
  return new Failure(exit.failed, totalsText(verdict), { advice: [...lines, last].join('\n') })
}

/** Controls the worker under test, which is either a child process or runs in this process. */
class Workers implements ApplicationProcesses {
  readonly count = 1
  readonly #start: StartWorker
  #worker: Worker | undefined
  #onEnd: (instance: number, code: number | undefined) => void = () => undefined
  areProcesses = false

  constructor(start: StartWorker) {
    this.#start = start
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#onEnd = callback
  }

  async start(): Promise<void> {
    if (this.#worker !== undefined) return
    const worker = (this.#worker = (await this.#start()) ?? (() => undefined))
    this.areProcesses = isProcess(worker)
    if (isProcess(worker))
      worker.once('exit', (code) => {
        if (this.#worker !== worker) return
        this.#worker = undefined
        this.#onEnd(1, code ?? undefined)
      })
  }

  async stop(): Promise<void> {
    await this.#end('SIGTERM')
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  pause(): Promise<void> {
    return this.#signal('SIGSTOP')
  }

  resume(): Promise<void> {
    return this.#signal('SIGCONT')
  }

  async #end(signal: Signal): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    if (worker === undefined) return
    if (!isProcess(worker)) return void (await worker())
    const ended =
      worker.exitCode === null && worker.signalCode === null
        ? new Promise<void>((resolve) => worker.once('exit', () => resolve()))
        : undefined
    worker.kill('SIGCONT')
    worker.kill(signal)
    const timer = setTimeout(() => worker.kill('SIGKILL'), 5000)
    await ended
    clearTimeout(timer)
  }

  #signal(signal: Signal): Promise<void> {
    if (this.#worker !== undefined && isProcess(this.#worker)) this.#worker.kill(signal)
    return Promise.resolve()
  }
}

function isProcess(worker: Worker): worker is WorkerProcess {
  return typeof worker !== 'function'
}
