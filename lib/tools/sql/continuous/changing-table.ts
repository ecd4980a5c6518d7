/** The steps of `create table … from table`, in which an update or a delete retracts the row's earlier effect. */
import type { Step, StepOf } from '../../streams/core/graph.ts'
import type { Value } from '../../../values/value.ts'
import { noHeaders } from './expression-types.ts'
import type { QuerySteps } from './query-steps.ts'
import { meaningOf } from '../../../sql/syntax.ts'
import type { CompiledQuery } from '../compiled-query.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { OutputHeaders, recordKeyOf } from './output-records.ts'
import type { Group, Grouping, GroupInput } from '../grouping.ts'
import { reporter } from '../../../sql/warnings.ts'
import { movedHeader } from '../../../values/headers.ts'
import { keyOf } from '../../../sql/comparison.ts'
import { pack, unpack } from './stored-values.ts'
import { serializeState } from '../../streams/core/state-format.ts'
import { type Retractable, retractables } from './retractable-aggregates.ts'

/** A stored group. `isWritten` is true if the output has a row for it. */
type StoredGroup = readonly [keys: readonly Value[], size: number, states: readonly unknown[], isWritten: boolean]

/** The packed input that a row no longer contributes to a group, and the one that it contributes now. */
type Change = readonly [removed: unknown, added: unknown]

/** Adds the steps that turn the records of a table into result rows, or into undefined to delete a row. */
export function changingTable(steps: QuerySteps, records: Step): Step {
  const { compiled } = steps
  const { items, where, groupBy, having } = compiled.query
  // Rows that do not change are never written again, so every edit of the query requires a reset.
  const signature = steps.signature(meaningOf([items, where, groupBy, having]))
  const stateful = (name: string, from: Step, apply: StepOf<'stateful'>['apply']): Step =>
    steps.add({ kind: 'stateful', name, from: [from], signature, apply })
  const { grouping } = compiled
  if (grouping === undefined) return stateful('rows', records, projection(compiled))
  const changes = stateful('rows', records, contributions(steps, grouping))
  return stateful('groups', steps.repartitioned(changes, 'groups'), aggregation(steps, grouping))
}

/** Returns a record's row, or undefined if the record is a tombstone or does not satisfy `where`. */
function rowOf(compiled: CompiledQuery, record: SqlRecord): Row | undefined {
  let selected: Row | undefined
  if (record.value !== null) compiled.expand([record], (row) => (selected = row))
  return selected
}

/** Stores the keys of the selected rows, so that only those rows get a tombstone. */
function projection(compiled: CompiledQuery): StepOf<'stateful'>['apply'] {
  const headers = new OutputHeaders(compiled)
  const reportMove = reporter(
    compiled.observations,
    '{n} row{|s} moved to another partition or key, and the result can lack such rows. Once the query has caught up, run "samsa connect snapshot".',
  )
  return (value, about, emit, store) => {
    const [record, key] = [value as SqlRecord, about.key ?? '']
    // Another task writes the row now, and nothing orders its record after this tombstone.
    if (record.value === null && movedHeader in record.headers) reportMove(null)
    const row = rowOf(compiled, record)
    const wasSelected = store.get(key) !== undefined
    if (wasSelected !== (row !== undefined)) store.set(key, row && true)
    if (row === undefined && !wasSelected) return
    const result = row && compiled.resultOf(row)
    emit(result, { ...about, headers: headers.withCopiedKey(result, { records: [record] }) })
  }
}

/** Stores what each row contributes to its group, and emits a `Change` for each group that a record affects. */
function contributions({ compiled, types }: QuerySteps, grouping: Grouping): StepOf<'stateful'>['apply'] {
  const groupOf = (packed: unknown): string | undefined =>
    packed === undefined ? undefined : keyOf(unpack(grouping.keysOf(packed as Group)) as Value)
  return (record, about, emit, store) => {
    const row = rowOf(compiled, record as SqlRecord)
    const [before, now] = [store.get(about.key ?? ''), row && pack(grouping.inputOf(row).slice(0, -1))]
    const [from, to] = [groupOf(before), groupOf(now)]
    const headers = row === undefined ? noHeaders : types.headersFor(row)
    const send = (key: string, change: Change): void => emit(change, { ...about, key, headers })
    // A total has a row even if no record satisfies `where`.
    if (grouping.isTotal && store.get('', 1) === undefined) {
      store.set('', true, 1)
      if (to === undefined) send(keyOf([]), [null, null])
    }
    if (from === to && (from === undefined || serializeState(before) === serializeState(now))) return
    store.set(about.key ?? '', now)
    if (from !== undefined && from !== to) send(from, [before, null])
    if (to !== undefined) send(to, [from === to ? before : null, now])
  }
}

function aggregation({ compiled, types }: QuerySteps, grouping: Grouping): StepOf<'stateful'>['apply'] {
  const headers = new OutputHeaders(compiled, types)
  const calls = grouping.calls.map(({ name }) => retractables[name] as Retractable)
  return (change, about, emit, store) => {
    const groupKey = about.key ?? ''
    types.receive(about)
    const [removed, added] = unpack(change) as readonly [GroupInput | null, GroupInput | null]
    const stored = unpack(store.get(groupKey)) as StoredGroup | undefined
    const [keys, earlierSize, earlier, wasWritten] = stored ?? [grouping.keysOf(added ?? []), 0, [], false]
    const states = calls.map((call, index) => {
      const [old = null, value = null] = [removed?.[keys.length + index], added?.[keys.length + index]]
      let state: unknown = earlier[index] ?? null
      if (old === value) return state
      if (old !== null) state = call.change(state, old, -1, store, `${groupKey} ${index} `)
      return value === null ? state : call.change(state, value, 1, store, `${groupKey} ${index} `)
    })
    const size = earlierSize + Number(added !== null) - Number(removed !== null)
    const exists = size > 0 || grouping.isTotal
    const row = { records: [], computed: keys.concat(calls.map((call, index) => call.result(states[index]))) }
    const result = exists ? compiled.resultOf(row) : undefined
    store.set(groupKey, exists ? pack([keys, size, states, result !== undefined] satisfies StoredGroup) : undefined)
    if (result === undefined && !wasWritten) return
    const key = keys.length === 1 ? recordKeyOf(keys[0] ?? null) : groupKey
    emit(result, { ...about, key, headers: headers.withKey(keys, result, row) })
  }
}
