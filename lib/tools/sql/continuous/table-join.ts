/** The table join of a persistent query. */
import { keyOf } from '../../../sql/comparison.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { expressionsIn, meaningOf } from '../../../sql/syntax.ts'
import { movedHeader } from '../../../values/headers.ts'
import { isContainer, jsonOrText, type Value } from '../../../values/value.ts'
import { reporter, typeWatcher } from '../../../sql/warnings.ts'
import type { Step } from '../../streams/core/graph.ts'
import { stateCodec } from '../../streams/core/state-format.ts'
import { internalTopic } from '../../streams/plan.ts'
import type { CompiledJoin } from '../join-condition.ts'
import { noHeaders } from './expression-types.ts'
import { nameIn, type QuerySteps } from './query-steps.ts'
import { packRecord, unpackRecord, unpackRecords } from './stored-values.ts'

const minHistoryMs = 3_600_000

/**
 * Adds the steps that join records with a table's rows. The table is copied with canonical keys, so it does not matter
 * which partitioner or key format its producer has used.
 */
export function joinTable(steps: QuerySteps, left: Step, right: Step, join: CompiledJoin, program: string): Step {
  const { observations, query } = steps.compiled
  const watch = typeWatcher(observations, 'the join condition', 'grouped')
  const keyFor = (value: Value): string | null => (watch(value) === null ? null : keyOf(value))
  const readsField = expressionsIn(join.right).some((part) => part.kind === 'path' && part.parts.length > 2)
  const partial = reporter(
    observations,
    'the join reads only a part of keys such as {value}, so rows that share this part replace each other.',
  )
  const name = nameIn(join, 'rows')
  const topic = internalTopic(program, name, 'table')
  const rows = steps.process(right, 'on', (value, about, emit) => {
    const row = value as SqlRecord
    if (row.value === null && movedHeader in row.headers) return
    const fields = readsField && (typeof row.key === 'string' ? jsonOrText(row.key) : row.key)
    if (isContainer(fields) && Object.keys(fields).length > 1) partial(fields)
    const key = keyFor(join.rightValue(row))
    if (key !== null) emit(row.value === null ? undefined : packRecord(row), { ...about, key, headers: noHeaders })
  })
  steps.add({ kind: 'to', name, from: [rows], topic, value: stateCodec })
  const table = steps.add({
    kind: 'table',
    name,
    from: [],
    topic,
    copyOf: join.source.topic,
    value: stateCodec,
    historyMs: Math.max(minHistoryMs, query.graceMs ?? 0),
    signature: steps.signature([join.left, join.right].map(meaningOf).join()),
  })
  const merge = (stored: unknown, storedRow: unknown): Row['records'] => {
    const [records, row] = [unpackRecords(stored), storedRow === undefined ? null : unpackRecord(storedRow)]
    return [...records, row !== null && join.matches(records, row) ? row : null]
  }
  return steps.add({
    kind: 'join',
    name: nameIn(join, 'join'),
    from: [steps.leftSide(left, join, keyFor), table],
    isLeft: true,
    merge,
  })
}
