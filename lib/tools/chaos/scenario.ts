/** Runs a user's scenario, and records the faults that it causes. A fault counts only if it is observed. */
import type { Clock } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { describeFault } from '../../common/fault-text.ts'
import type { Fault } from '../../common/faults.ts'
import { duration } from '../../common/quantities.ts'
import type { ProcessState } from './deps.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { delay } from '../../io/delay.ts'
import type { FaultEvent } from './core/events.ts'
import type { FaultLog } from './fault-injector.ts'

/** An active fault, which its description identifies. */
export type ObservedFault = Pick<FaultEvent, 'kind' | 'nodes' | 'peers' | 'what'>

/** A program that injects faults in place of a schedule. */
export interface Scenario {
  /**
   * Runs the program until it ends or `signal` is aborted. Rejects if the program fails. `replicas` are those of the
   * first partition, with its leader first.
   */
  play(signal: AbortSignal, replicas: readonly NodeId[]): Promise<void>
  /** Returns the active faults. Without it, the run finds them through the protocol, and repairs nothing. */
  readonly observe?: () => Promise<readonly ObservedFault[]>
  /** The program's name in messages. */
  readonly name?: string
  /** The program is stopped, and fails, after this time. */
  readonly limitMs?: Millis | undefined
}

/** Describes the state of a node's process, and the faults that the node reports. */
export function faultsOfNode(
  id: NodeId,
  state: ProcessState | undefined,
  injected: readonly Fault[],
): readonly ObservedFault[] {
  const nodes = [id]
  if (state === 'gone') return [{ kind: 'down', nodes, what: `node ${id} is down` }]
  const faults = injected.filter(hasEffect).map((fault) => {
    const peers = 'peers' in fault && fault.peers !== 'all' && { peers: fault.peers }
    return { kind: fault.kind, nodes, ...peers, what: `node ${id}: ${describeFault(fault)}` }
  })
  return state === 'paused' ? [...faults, { kind: 'pause', nodes, what: `node ${id} is paused` }] : faults
}

/** A skew or a delay of 0 is how a script ends such a fault. */
function hasEffect(fault: Fault): boolean {
  if (fault.kind === 'skew') return fault.skewMs !== 0
  if (fault.kind === 'slow') return fault.delayMs > 0 || fault.lossRate > 0
  return (fault.kind !== 'diskSlow' && fault.kind !== 'cpuSlow') || fault.delayMs > 0
}

const pollMs: Millis = 200

/** The faults of a scenario, while they are being recorded. */
export interface FaultRecording {
  /** Observes the faults once more, and ends the recording. */
  end(): Promise<void>
  /** Records the end of the faults that are still active, which the caller has repaired. */
  healAll(): void
}

/** Records the start and the end of each fault that `observe` returns. */
export function recordFaults(observe: NonNullable<Scenario['observe']>, log: FaultLog, clock: Clock): FaultRecording {
  const active = new Map<string, number>()
  let lastId = 0
  const record = (faults: readonly ObservedFault[]): void => {
    for (const [what, id] of active)
      if (!faults.some((fault) => fault.what === what) && active.delete(what))
        log.add({ e: 'healed', t: log.now(), id })
    for (const fault of faults.filter(({ what }) => !active.has(what))) {
      active.set(fault.what, ++lastId)
      log.add({ e: 'fault', t: log.now(), id: lastId, ...fault })
    }
  }
  const ended = new AbortController()
  const poll = async (): Promise<void> => {
    for (let isLast = false; !isLast; await delay(clock, pollMs, ended.signal)) {
      isLast = ended.signal.aborted
      await observe().then(record, (error: unknown) => log.trouble('scenario', error))
    }
  }
  const polling = poll()
  const end = (): Promise<void> => {
    ended.abort()
    return polling
  }
  return { end, healAll: () => record([]) }
}

/** Resolves with the reason why the scenario has failed, or with undefined. */
export async function playScenario(
  scenario: Scenario,
  replicas: readonly NodeId[],
  clock: Clock,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { name = 'it', limitMs } = scenario
  const limit = new AbortController()
  const timer = limitMs === undefined ? undefined : clock.after(limitMs, () => limit.abort())
  const failure = await scenario
    .play(AbortSignal.any([signal, limit.signal]), replicas)
    .then(() => undefined, messageOf)
  timer?.cancel()
  if (signal.aborted) return undefined
  return limit.signal.aborted ? `${name} was stopped at its time limit of ${duration(limitMs ?? 0)}` : failure
}
