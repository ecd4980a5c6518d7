/** A model of an application that is killed at random, and makes one of the common mistakes or none. */
import type { ApplicationRunEvent, Expectation } from '../../../lib/tools/chaos/core/application/events.ts'
import { Observation } from '../../../lib/tools/chaos/core/application/observation.ts'
import { type ApplicationVerdict, judge } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { SeededRandom } from '../../../lib/tools/chaos/core/seeded-random.ts'

/** The order in which the application sends and commits. */
export type Manner =
  | 'transaction'
  | 'send, commit'
  | 'commit, send'
  | 'send without waiting, commit'
  | 'begin at the end'
  | 'begin at the end, never commit'

const records = 400
const everyMs = 20
const workMs = 16
/** The time until a result is stored. */
const sendMs = 60
const endMs = 30_000

type TimedEvent = Exclude<ApplicationRunEvent, { readonly e: 'application' }>

/** Runs the model, and returns the verdict. */
export function verdictOn(manner: Manner, expect: Expectation, seed: number): ApplicationVerdict {
  const seen = new Observation()
  for (const event of eventsOf(manner, expect, seed)) seen.add(event)
  return judge(seen)
}

/** Returns the history of a short run on one partition. */
export function eventsOf(manner: Manner, expect: Expectation, seed: number): readonly ApplicationRunEvent[] {
  const random = new SeededRandom(seed)
  const events: TimedEvent[] = []
  for (let offset = 0; offset < records; offset++)
    events.push({ e: 'input', t: 1000 + offset * everyMs, id: `${offset}`, key: 'k', ...orders, offset })
  const state = { committed: undefined as number | undefined, stored: 0 }
  for (let begun = 0; begun < endMs;) {
    const isLast = begun > 1000 + records * everyMs
    const killed = isLast ? endMs : begun + random.between(1200, 3000)
    live(events, state, manner, begun, killed)
    if (!isLast) events.push({ e: 'process', t: killed, instance: 1, what: 'killed' })
    begun = killed + random.between(100, 800)
  }
  const begun: ApplicationRunEvent = {
    e: 'application',
    version: 1,
    seed,
    seconds: endMs / 1000,
    kinds: ['app-kill'],
    name: 'billing.js',
    processes: 1,
    in: ['orders'],
    out: ['invoices'],
    match: 'id',
    expect,
    wallClock: 0,
  }
  const judged = { elsewhere: [], missedFaults: 0, crashes: 0 }
  // Without a commit, the checker cannot know that the application has read everything.
  const ending = manner === 'begin at the end, never commit' ? 'stuck' : 'idle'
  return [begun, ...events.sort((a, b) => a.t - b.t), { e: 'judged', t: endMs, ending, ...judged }]
}

const orders = { topic: 'orders', partition: 0 }

interface State {
  committed: number | undefined
  stored: number
}

/** Simulates the process from a start until the next kill. */
function live(events: TimedEvent[], state: State, manner: Manner, begun: number, killed: number): void {
  events.push({ e: 'process', t: begun, instance: 1, what: 'started' })
  events.push({ e: 'members', t: begun + 100, group: 'billing', coordinator: 1, members: [member(begun)] })
  const end = (t: number): number => Math.min(records, Math.max(0, Math.floor((t - 1000) / everyMs) + 1))
  const commit = (t: number, offset: number): void => {
    if (t >= killed) return
    state.committed = offset
    events.push({ e: 'commit', t, group: 'billing', ...orders, offset })
  }
  const store = (sent: number, t: number, record: number): void => {
    if (t >= killed || sent >= killed) return
    const place = { id: `${record}`, key: 'k', topic: 'invoices', partition: 0, offset: state.stored++ }
    events.push({ e: 'result', t, sent, ...place, transactional: manner === 'transaction', idempotent: true })
  }
  let position = state.committed ?? (manner.startsWith('begin at the end') ? end(begun + 100) : 0)
  let committedAt = begun
  for (let t = begun + 100; t < killed;) {
    const next = Math.min(end(t), position + 20)
    if (next === position) {
      t += 100
      continue
    }
    if (manner === 'commit, send') commit(t++, next)
    const sent: number[] = []
    for (; position < next; position++) {
      t += workMs
      sent.push(t)
      if (manner !== 'transaction') store(t, t + (manner === 'send without waiting, commit' ? sendMs : 1), position)
    }
    t += 2
    if (manner === 'transaction' && t < killed)
      for (const [at, time] of sent.entries()) store(time, t, next - sent.length + at)
    const isDue = manner !== 'begin at the end' || t - committedAt > 2900
    if (manner === 'commit, send' || manner === 'begin at the end, never commit' || !isDue) continue
    commit(t, next)
    committedAt = t
  }
}

function member(begun: number) {
  return { id: `m${begun}`, sessionMs: 45_000, partitions: ['orders/0'] }
}
