/** The table join of a persistent query. */
import { keyOf } from '../../../sql/comparison.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { expressionsIn, meaningOf } from '../../../sql/syntax.ts'
import { isContainer, jsonOrText } from '../../../sql/values.ts'
import { reporter, typeWatcher } from '../../../sql/warnings.ts'
import type { Step } from '../../streams/core/graph.ts'
import { stateCodec } from '../../streams/core/state-format.ts'
import { internalTopic } from '../../streams/plan.ts'
import type { CompiledJoin, Side } from '../join-condition.ts'
import { noHeaders, type QuerySteps } from './query-steps.ts'
import { packRecord, unpackRecord } from './stored-values.ts'

const minHistoryMs = 3_600_000

/**
 * Adds the steps that join records with rows into pairs. The table is copied with canonical keys, so it does not matter
 * which partitioner or key format its producer has used.
 */
export function joinTable(steps: QuerySteps, left: Step, right: Step, join: CompiledJoin, program: string): Step {
  const { observations, query } = steps.compiled
  const watch = typeWatcher(observations, 'the join condition', 'grouped')
  const joinKeyOf = (side: Side, record: SqlRecord): string | null => {
    const value = watch(join.valueOf(side, record))
    return value === null ? null : keyOf(value)
  }
  const readsField = expressionsIn(join.right).some((part) => part.kind === 'path' && part.parts.length > 2)
  const partial = reporter(
    observations,
    'the join reads only a part of keys such as {value}, so rows that share this part replace each other.',
  )
  const topic = internalTopic(program, 'rows', 'table')
  const rows = steps.process(right, 'on', (value, about, emit) => {
    const row = value as SqlRecord
    const fields = readsField && (typeof row.key === 'string' ? jsonOrText(row.key) : row.key)
    if (isContainer(fields) && Object.keys(fields).length > 1) partial(fields)
    const key = joinKeyOf(1, row)
    if (key !== null) emit(row.value === null ? undefined : packRecord(row), { ...about, key, headers: noHeaders })
  })
  steps.add({ kind: 'to', name: 'rows', from: [rows], topic, value: stateCodec })
  const table = steps.add({
    kind: 'table',
    name: 'rows',
    from: [],
    topic,
    copyOf: join.source.topic,
    value: stateCodec,
    historyMs: Math.max(minHistoryMs, query.graceMs ?? 0),
    signature: steps.signature([join.left, join.right].map(meaningOf).join()),
  })
  const records = steps.process(left, 'on', (record, about, emit) =>
    emit(packRecord(record as SqlRecord), { ...about, key: joinKeyOf(0, record as SqlRecord), headers: noHeaders }),
  )
  const merge = (stored: unknown, storedRow: unknown): Row['records'] => {
    const [record, row] = [unpackRecord(stored), storedRow === undefined ? null : unpackRecord(storedRow)]
    return [record, row !== null && join.matches(record, row) ? row : null]
  }
  return steps.add({
    kind: 'join',
    name: 'join',
    from: [steps.repartitioned(records, 'left'), table],
    isLeft: true,
    merge,
  })
}
