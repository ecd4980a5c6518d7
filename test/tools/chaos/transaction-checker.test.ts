/** Tests that the transaction checker passes a correct history, and reports each planted anomaly with its lines. */
import t from 'tap'
import type { AnomalyKind } from '../../../lib/tools/chaos/core/anomaly.ts'
import { type ChaosEvent, encodeEvent, parseEvent } from '../../../lib/tools/chaos/core/events.ts'
import { SeededRandom } from '../../../lib/tools/chaos/core/seeded-random.ts'
import { chooseSeed } from '../../support/seed.ts'
import { check } from './history.ts'

const seed = chooseSeed()
const again = `SEED=${seed}`
const tries = 40
const partitions = [0, 1, 2]

type Outcome = 'committed' | 'aborted' | 'committing' | 'killed'

interface Copy {
  readonly transaction: number
  readonly record: number
}

/** One stage: visible copies by partition, and the events so far. */
interface Stage {
  readonly events: ChaosEvent[]
  readonly logs: Copy[][]
  readonly outcomes: Outcome[]
}

function copiesEvent(reader: string, partition: number, log: readonly Copy[], from = 0): ChaosEvent {
  const runs = log.slice(from).map(({ transaction, record }, at) => [from + at, transaction, record, 1] as const)
  return { e: 'copies', t: 1, reader, stage: 1, partition, runs }
}

/** One processor copies three partitions; transactions that are not committed are retried. */
function goodStage(random: SeededRandom): Stage {
  const stage: Stage = { events: [], logs: partitions.map(() => []), outcomes: [] }
  const { events, logs, outcomes } = stage
  const shown = partitions.map(() => 0)
  for (let id = 0; id < 40; id++) {
    const copies = partitions.map(
      (partition) => [partition, logs[partition]?.length ?? 0, random.between(1, 4)] as const,
    )
    events.push({ e: 'transaction', t: 1, id, stage: 1, processor: 'p', copies })
    const outcome = random.pick<Outcome>(['committed', 'committed', 'committed', 'aborted', 'committing', 'killed'])
    outcomes.push(outcome)
    if (outcome !== 'killed') events.push({ e: 'state', t: 1, id, state: 'committing' })
    if (outcome === 'committed' || outcome === 'aborted') events.push({ e: 'state', t: 1, id, state: outcome })
    // Without a response, the transaction may or may not be committed.
    if (outcome === 'committed' || (outcome === 'committing' && random.chance(0.5)))
      for (const [partition, first, count] of copies)
        for (let record = first; record < first + count; record++) logs[partition]?.push({ transaction: id, record })
    const partition = random.pick(partitions)
    const log = logs[partition] ?? []
    if (log.length > (shown[partition] ?? 0)) events.push(copiesEvent('follow', partition, log, shown[partition]))
    shown[partition] = log.length
  }
  return stage
}

function ended({ events, logs }: Stage): readonly ChaosEvent[] {
  const final = logs.map((log, partition) => copiesEvent('final', partition, log))
  return [...events, ...final, { e: 'stagesRead', t: 2 }]
}

/** Returns the index of a copied record in the middle of partition 0 whose transaction was committed. */
function middle({ logs, outcomes }: Stage, random: SeededRandom): number {
  const sure = (logs[0] ?? []).flatMap(({ transaction }, at) => (outcomes[transaction] === 'committed' ? [at] : []))
  return random.pick(sure.slice(2, -2))
}

const plants: Readonly<
  Record<string, { readonly finds: AnomalyKind; readonly spoil: (stage: Stage, random: SeededRandom) => void }>
> = {
  'detects a transaction that is visible in only two of its three partitions': {
    finds: 'torn',
    spoil: ({ logs, outcomes }) => {
      const last = outcomes.lastIndexOf('committed')
      logs[0] = (logs[0] ?? []).filter(({ transaction }) => transaction < last)
    },
  },
  'detects a partly visible transaction whose commit got no response': {
    finds: 'torn',
    spoil: ({ events, logs }) => {
      const copies = partitions.map((partition) => [partition, logs[partition]?.length ?? 0, 1] as const)
      events.push(
        { e: 'transaction', t: 1, id: 100, stage: 1, processor: 'p', copies },
        { e: 'state', t: 1, id: 100, state: 'committing' },
      )
      logs[1]?.push({ transaction: 100, record: logs[1].length })
    },
  },
  'detects a lost committed transaction': {
    finds: 'lost',
    spoil: ({ logs, outcomes }) => {
      const last = outcomes.lastIndexOf('committed')
      for (const partition of partitions)
        logs[partition] = (logs[partition] ?? []).filter(({ transaction }) => transaction < last)
    },
  },
  'detects a record whose offset was committed although it was not copied': {
    finds: 'lost',
    spoil: (stage, random) => void stage.logs[0]?.splice(middle(stage, random), 1),
  },
  'detects the loss of a transaction that was read, even if its commit was never acknowledged': {
    finds: 'lost',
    spoil: ({ events, logs }) => {
      const first = logs[2]?.length ?? 0
      events.push(
        { e: 'transaction', t: 1, id: 100, stage: 1, processor: 'p', copies: [[2, first, 1]] },
        { e: 'state', t: 1, id: 100, state: 'committing' },
        { e: 'copies', t: 1, reader: 'early', stage: 1, partition: 2, runs: [[first, 100, first, 1]] },
      )
    },
  },
  'detects a read of a record from an aborted transaction': {
    finds: 'aborted',
    spoil: ({ events, logs }) => {
      const first = logs[2]?.length ?? 0
      events.push(
        { e: 'transaction', t: 1, id: 100, stage: 1, processor: 'p', copies: [[2, first, 1]] },
        { e: 'state', t: 1, id: 100, state: 'aborted' },
      )
      logs[2]?.push({ transaction: 100, record: first })
    },
  },
  'detects a record that is read before its transaction is committed': {
    finds: 'aborted',
    spoil: ({ events, logs }) => {
      const first = logs[2]?.length ?? 0
      events.push(
        { e: 'transaction', t: 1, id: 100, stage: 1, processor: 'p', copies: [[2, first, 1]] },
        { e: 'copies', t: 1, reader: 'early', stage: 1, partition: 2, runs: [[first, 100, first, 1]] },
        { e: 'state', t: 1, id: 100, state: 'committing' },
      )
      logs[2]?.push({ transaction: 100, record: first })
    },
  },
  'detects a zombie that commits records that its successor has also copied': {
    finds: 'doubled',
    spoil: ({ events, logs }) => {
      events.push(
        { e: 'transaction', t: 1, id: 100, stage: 1, processor: 'p', copies: [[0, 0, 2]] },
        { e: 'state', t: 1, id: 100, state: 'committing' },
      )
      logs[0]?.push({ transaction: 100, record: 0 }, { transaction: 100, record: 1 })
    },
  },
  'detects two swapped records': {
    finds: 'reordered',
    spoil: (stage, random) => {
      const at = middle(stage, random)
      const [moved] = stage.logs[0]?.splice(at, 1) ?? []
      if (moved !== undefined) stage.logs[0]?.splice(at + 1, 0, moved)
    },
  },
  'detects a record that no transaction of the run wrote': {
    finds: 'foreign',
    spoil: ({ logs }) => void logs[1]?.push({ transaction: 999, record: logs[1].length }),
  },
}

t.test('reports no anomaly for a correct history, whose events round-trip through encoding', (t) => {
  for (let i = 0; i < tries; i++) {
    const events = ended(goodStage(new SeededRandom(seed + i)))
    const { anomalies } = check(events)
    if (anomalies.length > 0) throw new Error(`seed ${seed + i} (${again}): ${JSON.stringify(anomalies)}`)
    if (i === 0)
      t.strictSame(
        events.map((event) => parseEvent(encodeEvent(event))),
        events,
      )
  }
  t.end()
})

for (const [title, { finds, spoil }] of Object.entries(plants)) {
  t.test(title, (t) => {
    for (let i = 0; i < tries; i++) {
      const random = new SeededRandom(seed + i)
      const stage = goodStage(random)
      spoil(stage, random)
      const events = ended(stage)
      const { anomalies } = check(events)
      const found = anomalies.find(({ kind }) => kind === finds)
      if (found === undefined || found.lines.length === 0 || found.lines.some((line) => line > events.length))
        throw new Error(`seed ${seed + i} (${again}): "${finds}" was not found, but ${JSON.stringify(anomalies)}`)
    }
    t.pass(`found in ${tries} histories from seed ${seed}`)
    t.end()
  })
}
