/** Generates the histories on which Samsa is compared with Kafka Streams, and runs them in Samsa. */
import { text } from '../../../../lib/client/api/codecs.ts'
import { type Program, program, type Stream } from '../../../../lib/tools/streams/program.ts'
import { trial } from '../../../../lib/tools/streams/trial.ts'
import { seeded } from '../../../support/seed.ts'

const operators = [
  'tumbling',
  'tumbling-final',
  'hopping',
  'hopping-final',
  'session',
  'session-final',
  'join',
  'join-left',
  'table',
  'table-left',
] as const

interface Input {
  readonly topic: 'left' | 'right'
  readonly key: string
  /** The record's number, or null for a tombstone. */
  readonly value: string | null
  readonly time: number
}

/** A program with one window or join, and its input. */
export interface History {
  readonly seed: number
  readonly operator: (typeof operators)[number]
  /** The size of a window, the gap of a session, or the distance in a join. */
  readonly sizeMs: number
  readonly everyMs: number
  readonly graceMs: number
  /** The step before the operator. */
  readonly before: 'nothing' | 'filter' | 'keyBy'
  readonly records: readonly Input[]
}

/** Times are multiples of a unit, give or take a millisecond, so that many of them are equal or on a boundary. */
export function historyOf(seed: number): History {
  const random = seeded(seed)
  const operator = operators[seed % operators.length] as History['operator']
  const unit = random.pick([1, 250, 1000, 60_000])
  const everyMs = unit * random.pick([2, 5, 10])
  const sizeMs = operator.startsWith('hopping') ? 2 * everyMs + unit * random.below(3) : everyMs
  const graceMs = unit * random.pick([0, 0, 1, 4, 15])
  const before = random.pick(['nothing', 'nothing', 'filter', 'keyBy'] as const)
  const topics: readonly Input['topic'][] = /^(join|table)/.test(operator) ? ['left', 'right'] : ['left']
  const disorder = random.pick([3, 12, 50])
  let clock = 100 * unit
  const records = Array.from({ length: 15 + random.below(25) }, (_, number): Input => {
    clock += unit * (random.below(15) === 0 ? random.below(60) : random.below(3))
    const topic = random.pick(topics)
    const behind = unit * random.pick([0, 0, random.below(disorder)]) + random.pick([0, 0, 0, 0, 1, -1])
    // A table's versions follow the order of its topic, which only equals a versioned store if its times are in order.
    const time = operator.startsWith('table') && topic === 'right' ? clock : clock - behind
    return { topic, key: random.pick(['a', 'b', 'c']), value: random.below(10) === 0 ? null : String(number), time }
  })
  const closing: Input = { topic: 'left', key: 'z', value: '99', time: clock + 100 * unit + 2000 }
  return { seed, operator, sizeMs, everyMs, graceMs, before, records: [...records, closing] }
}

/** Builds the equivalent of the topology in Recorder.java. */
function build(streams: Program, { operator, sizeMs, everyMs, graceMs, before }: History): Stream<string> {
  const [size, every, grace] = [`${sizeMs}ms`, `${everyMs}ms`, `${graceMs}ms`] as const
  let left = streams.stream('left', text)
  if (before === 'filter') left = left.filter((_, { key }) => key !== 'c')
  if (before === 'keyBy') left = left.keyBy('key', (_, { key }) => (key === 'c' ? 'a' : String(key)))
  const pair = (a: string, b: string | undefined): string => `${a}+${b ?? null}`
  if (operator.startsWith('table')) {
    const table = streams.table('right', text, { history: '30d', lookAhead: false })
    return operator.endsWith('left') ? left.leftJoin(table, pair) : left.join(table, pair)
  }
  if (operator.startsWith('join')) {
    const [right, window] = [streams.stream('right', text), { within: size, grace }]
    return operator.endsWith('left') ? left.leftJoin(right, window, pair) : left.join(right, window, pair)
  }
  const isSession = operator.startsWith('session')
  const windows = left.window({ ...(isSession ? { gap: size } : { size, every }), grace, late: 'late' }).aggregate(
    () => '',
    (sum, value) => `${sum},${value}`,
    (a, b) => a + b,
  )
  // In Kafka Streams, a session ends with its last record.
  return (operator.endsWith('final') ? windows.final() : windows.updates()).map(
    (sum, { key, window }) => `${key} ${window?.start} ${Number(window?.end) - (isSession ? sizeMs : 0)} ${sum}`,
  )
}

/** Processes one record at a time, as TopologyTestDriver does, but with crashes in between. */
export function runInSamsa(history: History): Record<'results' | 'late', readonly string[]> {
  const random = seeded(history.seed)
  const streams = program('compared')
  build(streams, history).to('out', text)
  const run = trial(streams, { partitions: 1, start: new Date(0) })
  for (const { topic, key, value, time } of history.records) {
    run.send(topic, value, { key, at: time })
    if (random.below(8) === 0) run.crash()
    run.read('none')
  }
  // After keyBy, the quiet side of a join holds back unmatched records for one idle timeout.
  run.advance('10s')
  const values = (topic: string): string[] => run.read<string>(topic).map(({ value }) => value)
  return { results: values('out'), late: values('late') }
}
