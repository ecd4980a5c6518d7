/** Crash points: faults that are injected at an exact step of an application, and the order in which they are tried. */
import { type Breakpoint, breakpoints, partsOf, type Step } from '../../../../common/request-steps.ts'
import { applicationFaultKinds, type FaultKind, faultKinds, noticedKinds } from '../schedule.ts'
import { SeededRandom } from '../seeded-random.ts'
import type { Profile } from './events.ts'

/** The faults of `--faults` that exist only at crash points. */
export const requestFaultKinds = ['request-drop', 'request-error', 'rebalance'] as const

/** A fault that a run against an application can inject. */
export type TestedKind = FaultKind | (typeof requestFaultKinds)[number]

/** The faults that a run against an application supports, and those that it injects by default. */
export const testedKinds: readonly TestedKind[] = [...applicationFaultKinds, ...requestFaultKinds, ...faultKinds]
export const defaultKinds: readonly TestedKind[] = [...requestFaultKinds, ...noticedKinds]

/** Returns whether a fault is injected at random times. */
export function isRandomKind(kind: TestedKind): kind is FaultKind {
  return !requestFaultKinds.some((each) => each === kind)
}

/** The actions at a crash point, each with the faults that must be selected for it. */
const actions = {
  kill: { needs: ['app-kill'], text: 'the application was killed' },
  drop: { needs: ['request-drop'], text: 'the connection was dropped' },
  error: { needs: ['request-error'], text: 'the broker returned a retriable error' },
  rebalance: { needs: ['rebalance'], text: 'the members were removed from their group' },
  stop: { needs: ['app-stop'], text: 'the application was asked to stop' },
  outage: { needs: ['request-error'], text: 'the brokers kept returning a retriable error' },
  abort: { needs: ['request-error'], text: 'the broker failed the transaction' },
  failover: { needs: ['isolate', 'kill'], text: 'the leader was isolated, and then killed,' },
} as const satisfies Readonly<Record<string, { readonly needs: readonly TestedKind[]; readonly text: string }>>

/** The fault at a crash point. */
export type Action = keyof typeof actions

/** The actions that exist at every breakpoint. */
export const commonActions = ['kill', 'drop', 'error', 'rebalance'] as const

/** A breakpoint and an action, such as `after-produce:kill`. */
export type CrashPoint = `${Breakpoint}:${Action}`

const effects: Readonly<Record<Step, string>> = {
  fetch: 'records were read for a fetch',
  produce: 'a batch was stored',
  'offset-commit': 'offsets were committed',
  acknowledge: 'records were acknowledged',
  'init-txn': 'a transactional producer was initialized',
  'add-partitions': 'partitions were added to a transaction',
  'add-offsets': 'a group was added to a transaction',
  'txn-offset-commit': 'offsets were added to a transaction',
  'end-txn': 'a transaction ended',
  join: 'a member joined its group',
  sync: 'a member was assigned its partitions',
}

/**
 * The points that expose the most common mistakes, which come first because a run may not have time for all points.
 * The very first kill precedes the first commit, which exposes `auto.offset.reset=latest`.
 */
const foremost: readonly CrashPoint[] = [
  'after-produce:kill',
  'before-produce:kill',
  'after-end-txn:kill',
  'before-produce:error',
  'before-produce:drop',
  'after-produce:error',
  'after-produce:drop',
  'after-end-txn:drop',
  'before-produce:abort',
  'before-produce:failover',
  'before-produce:outage',
  'before-offset-commit:kill',
  'after-offset-commit:kill',
  'before-acknowledge:kill',
  'after-acknowledge:kill',
  'before-produce:stop',
  'before-produce:rebalance',
  'before-end-txn:kill',
  'before-end-txn:rebalance',
  'before-offset-commit:rebalance',
]

/** All crash points. `stop`, `outage`, `abort` and `failover` exist only before a batch is stored. */
export const crashPoints: readonly CrashPoint[] = [
  ...new Set([...breakpoints.flatMap((at) => commonActions.map((act) => `${at}:${act}` as const)), ...foremost]),
]

/** Returns whether a string is the name of a crash point. */
export function isCrashPoint(text: string): text is CrashPoint {
  return crashPoints.some((point) => point === text)
}

/** Splits a crash point into its parts. */
export function splitPoint(point: CrashPoint) {
  const [breakpoint, action] = point.split(':') as [Breakpoint, Action]
  return { breakpoint, action, ...partsOf(breakpoint) }
}

/** Describes what happened at a crash point. */
export function describePoint(point: CrashPoint): string {
  const { phase, step, action } = splitPoint(point)
  const moment = phase === 'before' ? `before ${effects[step]}` : `after ${effects[step]}, before the response`
  return `${actions[action].text} ${moment}`
}

/** Returns the action that makes the application take a step that it does not take while it runs undisturbed. */
export function provocationOf(point: CrashPoint): 'kill' | 'rebalance' | undefined {
  const { step, action } = splitPoint(point)
  if (step !== 'join' && step !== 'sync' && step !== 'init-txn') return undefined
  return step === 'init-txn' || action === 'kill' ? 'kill' : 'rebalance'
}

/** Returns the crash points of an application in the order in which they are tried. The seed varies the later ones. */
export function planCrashPoints(
  { steps, acks }: Profile,
  kinds: readonly TestedKind[],
  seed: number,
): readonly CrashPoint[] {
  // The run without faults can be shorter than the interval of automatic commits.
  const commitsOtherwise = steps.includes('txn-offset-commit') || steps.includes('acknowledge')
  const taken = steps.length === 0 || commitsOtherwise ? steps : [...steps, 'offset-commit']
  const isPossible = (action: Action | undefined): boolean =>
    action === undefined ||
    (actions[action].needs.every((kind) => kinds.includes(kind)) &&
      (action !== 'rebalance' || steps.includes('join')) &&
      (action !== 'abort' || steps.includes('end-txn')) &&
      (action !== 'failover' || acks.includes(1)))
  const rest = new SeededRandom(seed).shuffled(crashPoints.filter((point) => !foremost.includes(point)))
  const cost = (point: CrashPoint): number =>
    provocationOf(point) !== undefined ? 2 : Number(!['drop', 'error'].includes(splitPoint(point).action))
  // Without output in Kafka, a kill at the first fetch is the one that precedes the first commit.
  const first: readonly CrashPoint[] = steps.includes('produce') ? [] : ['after-fetch:kill']
  return [...new Set([...first, ...foremost, ...rest.sort((a, b) => cost(a) - cost(b))])].filter((point) => {
    const { step, action } = splitPoint(point)
    return taken.includes(step) && isPossible(action) && isPossible(provocationOf(point))
  })
}
