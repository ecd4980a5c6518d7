/** Crash points: faults that are injected at an exact step of an application, and the order in which they are tried. */
import { type Breakpoint, breakpoints, partsOf, type Step } from '../../../../common/request-steps.ts'
import { SeededRandom } from '../seeded-random.ts'
import {
  type CallPoint,
  describeCallPoint,
  firstCallPoints,
  isCallPoint,
  isHttpStatus,
  numberedCallPoints,
  slowCallPoints,
  splitCallPoint,
} from './call-points.ts'
import type { Profile } from './events.ts'
import { type FaultKind, faultsIn, faultTable } from '../../../../common/fault-table.ts'

/** The faults of `--faults` that exist only at crash points. */
export const requestFaultKinds = [
  'request-drop',
  'request-error',
  'rebalance',
  'dependency',
  'client',
  'poison',
] as const

/** A fault that a run against an application can inject. */
export type TestedKind = FaultKind | (typeof requestFaultKinds)[number]

/** The faults that a run against an application supports, and those that it injects by default. */
export const testedKinds: readonly TestedKind[] = [...requestFaultKinds, ...faultsIn('app')]
export const defaultKinds: readonly TestedKind[] = [
  ...requestFaultKinds.filter((kind) => kind !== 'poison'),
  ...faultsIn('app').filter((kind) => faultTable[kind].roles?.includes('noticed') === true),
]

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
  reject: { needs: ['request-error'], text: 'the brokers returned a permanent error' },
  abort: { needs: ['request-error'], text: 'the broker failed the transaction' },
  failover: { needs: ['isolate', 'kill'], text: 'the leader was isolated, and then killed,' },
} as const satisfies Readonly<Record<string, { readonly needs: readonly TestedKind[]; readonly text: string }>>

/** The fault at a crash point. */
export type Action = keyof typeof actions

/** The actions that exist at every breakpoint. */
export const commonActions = ['kill', 'drop', 'error', 'rebalance'] as const

/** A breakpoint and an action, such as `after-produce:kill`. */
export type RequestPoint = `${Breakpoint}:${Action}`

/**
 * The points in the middle of a batch, with the delays after a fetch at which each is tried. They reach work that
 * sends no request, such as writes to a file, and whose duration is therefore unknown.
 */
export const batchDelaysMs = {
  'mid-batch:stop': [30, 8, 100],
  'mid-batch:kill': [20, 10, 40, 5, 80, 160, 15, 30, 8, 60],
} as const

/** A crash point in the middle of a batch. */
export type BatchPoint = keyof typeof batchDelaysMs

/** The points that apply a client fault to all requests of the application for a few seconds. */
export const clientPoints = {
  'clients:slow': 'the brokers responded slowly',
  'clients:silence': 'the brokers stopped responding',
  'clients:refuse': 'the brokers reset all connections',
} as const

/** A crash point with a client fault. */
export type ClientPoint = keyof typeof clientPoints

/** The point that writes a record that the application cannot parse. */
export const poisonPoint = 'input:poison'

/** The point at which a send fails permanently. */
export const rejectPoint = 'before-produce:reject'

/** A moment in the work of an application, and the fault that is injected there. */
export type CrashPoint = RequestPoint | BatchPoint | CallPoint | ClientPoint | typeof poisonPoint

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
 * The points that expose the most common mistakes, in the order in which they are tried. Exact points precede those
 * that depend on timing, so that a verdict names a point that reproduces the failure every time.
 */
const foremost = {
  kills: ['before-produce:kill', 'after-end-txn:kill', 'before-offset-commit:kill', 'before-acknowledge:kill'],
  quick: [
    'after-offset-commit:kill',
    'after-acknowledge:kill',
    'before-produce:abort',
    'before-produce:error',
    'before-produce:drop',
    'after-produce:error',
    'after-produce:drop',
    'after-end-txn:drop',
    'before-produce:stop',
    'before-end-txn:kill',
    poisonPoint,
  ],
  slow: ['before-produce:outage', 'before-produce:failover', rejectPoint],
  timed: ['mid-batch:stop', 'clients:silence', 'clients:slow', 'clients:refuse'],
  last: ['before-produce:rebalance', 'before-end-txn:rebalance', 'before-offset-commit:rebalance', 'mid-batch:kill'],
} as const satisfies Readonly<Record<string, readonly CrashPoint[]>>

/** The points at Kafka requests. Actions that are not common exist only before a batch is stored. */
export const requestPoints: readonly RequestPoint[] = [
  ...breakpoints.flatMap((at) => commonActions.map((action) => `${at}:${action}` as const)),
  ...(['abort', 'failover', 'outage', 'stop'] as const).map((action) => `before-produce:${action}` as const),
  rejectPoint,
]

/** Returns whether a string is the name of a crash point at a Kafka request. */
export function isRequestPoint(text: string): text is RequestPoint {
  return requestPoints.some((point) => point === text)
}

/** Returns whether a string is the name of a crash point in the middle of a batch. */
export function isBatchPoint(text: string): text is BatchPoint {
  return Object.hasOwn(batchDelaysMs, text)
}

/** Returns whether a string is the name of a crash point with a client fault. */
export function isClientPoint(text: string): text is ClientPoint {
  return Object.hasOwn(clientPoints, text)
}

/** Returns whether a string is the name of a crash point. */
export function isCrashPoint(text: string): text is CrashPoint {
  return isRequestPoint(text) || isBatchPoint(text) || isCallPoint(text) || isClientPoint(text) || text === poisonPoint
}

/** Returns the name of a crash point without its action. */
export function momentOf(point: string): string {
  return point.slice(0, point.indexOf(':'))
}

/** Returns the action of a crash point. */
export function actionOf(point: CrashPoint): string {
  return point.slice(point.indexOf(':') + 1)
}

/** Splits a crash point into its parts. */
export function splitPoint(point: RequestPoint) {
  const [breakpoint, action] = point.split(':') as [Breakpoint, Action]
  return { breakpoint, action, ...partsOf(breakpoint) }
}

/** Describes what happened at a crash point. */
export function describePoint(point: CrashPoint): string {
  if (isCallPoint(point)) return describeCallPoint(point)
  if (isClientPoint(point)) return clientPoints[point]
  if (point === poisonPoint) return 'the input had a record that the application cannot parse'
  if (isBatchPoint(point)) return `${actions[actionOf(point) as Action].text} shortly after it had fetched a batch`
  const { phase, step, action } = splitPoint(point)
  const moment = phase === 'before' ? `before ${effects[step]}` : `after ${effects[step]}, before the response`
  return `${actions[action].text} ${moment}`
}

/** Returns the action that makes the application take a step that it does not take while it runs undisturbed. */
export function provocationOf(point: CrashPoint): 'kill' | 'rebalance' | undefined {
  if (!isRequestPoint(point)) return undefined
  const { step, action } = splitPoint(point)
  if (step !== 'join' && step !== 'sync' && step !== 'init-txn') return undefined
  return step === 'init-txn' || action === 'kill' ? 'kill' : 'rebalance'
}

/** Returns the crash points of an application in the order in which they are tried. The seed varies the later ones. */
export function planCrashPoints(
  { steps, acks, calls = {}, http = [] }: Profile,
  kinds: readonly TestedKind[],
  seed: number,
): readonly CrashPoint[] {
  // The run without faults can be shorter than the interval of automatic commits.
  const commitsOtherwise = steps.includes('txn-offset-commit') || steps.includes('acknowledge')
  const taken = !steps.includes('fetch') || commitsOtherwise ? steps : [...steps, 'offset-commit']
  const isPossible = (action: Action | undefined): boolean =>
    action === undefined ||
    (actions[action].needs.every((kind) => kinds.includes(kind)) &&
      (action !== 'rebalance' || steps.includes('join')) &&
      (action !== 'abort' || steps.includes('end-txn')) &&
      (action !== 'failover' || acks.includes(1)))
  const cost = (point: RequestPoint): number =>
    provocationOf(point) !== undefined ? 2 : Number(!['drop', 'error'].includes(splitPoint(point).action))
  const dependencies = Object.entries(calls)
  const ordered = new Set<CrashPoint>([
    // The very first kill precedes the first commit, which exposes `auto.offset.reset=latest`.
    steps.includes('produce') ? 'after-produce:kill' : 'after-fetch:kill',
    ...foremost.kills,
    ...dependencies.flatMap(([dependency, count]) => firstCallPoints(dependency, count)),
    ...foremost.quick,
    ...foremost.slow,
    ...dependencies.flatMap(([dependency, count]) => numberedCallPoints(dependency, count)),
    ...Object.keys(calls).flatMap(slowCallPoints),
    ...foremost.timed,
    ...foremost.last,
    // A longer list would change the order for every released seed.
    ...new SeededRandom(seed)
      .shuffled(requestPoints.filter((point) => point !== rejectPoint))
      .sort((a, b) => cost(a) - cost(b)),
  ])
  return [...ordered].filter((point) => {
    if (isRequestPoint(point)) {
      const { step, action } = splitPoint(point)
      return taken.includes(step) && isPossible(action) && isPossible(provocationOf(point))
    }
    if (isClientPoint(point)) return kinds.includes('client') && steps.length > 0
    if (point === poisonPoint) return kinds.includes('poison')
    const action = actionOf(point)
    const isSelected = action === 'kill' || action === 'stop' ? isPossible(action) : kinds.includes('dependency')
    if (!isCallPoint(point)) return isSelected && steps.includes('fetch')
    return isSelected && (!isHttpStatus(action) || http.includes(splitCallPoint(point).dependency))
  })
}
