/** Checks that the outputs of one key are in the order of their inputs. */
import { addTo } from '../../../../common/lists.ts'
import type { InputEvent, ResultEvent } from './events.ts'
import { type Observation, placeName } from './observation.ts'

/** A record whose output was stored after the output of a later record. */
export interface Reordering {
  readonly input: InputEvent
  readonly result: ResultEvent
  readonly overtaking: ResultEvent
}

/**
 * Returns the first reordering of each key. Order is guaranteed only for outputs that have the key of their input and
 * share a partition. Reprocessing repeats outputs, so it is enough that one copy of each output is in order.
 */
export function findReordered(seen: Observation): readonly Reordering[] {
  const sequences = new Map<string, { readonly input: InputEvent; readonly results: readonly ResultEvent[] }[]>()
  for (const input of seen.inputs.values()) {
    const byPartition = new Map<string, ResultEvent[]>()
    for (const result of seen.results.get(input.id) ?? [])
      if (input.key !== null && result.key === input.key) addTo(byPartition, placeName(result), result)
    for (const [name, results] of byPartition)
      addTo(sequences, `${placeName(input)} ${name} ${input.key}`, { input, results })
  }
  return [...sequences.values()].flatMap((sequence) => {
    let last: { readonly input: InputEvent; readonly result: ResultEvent } | undefined
    for (const { input, results } of sequence) {
      const result = results.find(({ offset }) => offset >= (last?.result.offset ?? 0))
      if (result !== undefined) last = { input, result }
      else if (last !== undefined && results[0] !== undefined) return [{ ...last, overtaking: results[0] }]
    }
    return []
  })
}
