/** Drives one task directly, for the tests that need its state, its offset metadata or exact time markers. */
import { MemoryState } from '../../../lib/tools/streams/core/memory-state.ts'
import { SubtopologyTask } from '../../../lib/tools/streams/core/task.ts'
import type { Subtopology, TaskPosition } from '../../../lib/tools/streams/core/types.ts'
import { planOf } from '../../../lib/tools/streams/plan.ts'
import type { Program } from '../../../lib/tools/streams/program.ts'

/** The committed work of a task. */
export interface Committed {
  readonly state: MemoryState
  positions: readonly TaskPosition[]
}

/** Starts partition 0 of the last sub-topology. All topics have two partitions. */
export function drivenTask({ graph }: Program, committed: Committed = { state: new MemoryState(), positions: [] }) {
  const plan = planOf(graph, () => 2)
  const part = plan.parts.at(-1) as Subtopology
  const task = new SubtopologyTask(plan, part, 0, committed.state, committed.positions)
  const results: string[] = []
  let offset = 1000
  for (const { topic } of part.inputs) task.add({ topic, records: [], count: 0, nextOffset: offset, endOffset: offset })
  const send = (topic: string, key: string, value: string | null, timestamp: number, marker?: string): void => {
    const headers = marker === undefined ? [] : [{ key: 'samsa-time', value: Buffer.from(marker) }]
    const record = {
      offset: offset++,
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      timestamp,
      headers,
    }
    task.add({ topic, records: [record], count: 1, nextOffset: offset, endOffset: offset })
    while (!task.process());
    const { records, positions } = task.take()
    committed.positions = positions
    for (const result of records) results.push(String(result.value))
  }
  return { send, results, committed }
}
