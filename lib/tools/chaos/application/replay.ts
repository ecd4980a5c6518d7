/** Sends the input of an earlier run again without faults, to find the state that this input should give. */
import type { Millis } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import type { Profile } from '../core/application/events.ts'
import type { Checkpoint } from '../core/application/state.ts'
import type { StoredRecord } from './feeder.ts'
import type { StateWatch } from './state-watch.ts'

/** The input of a replay. The application gets time to process each stage before the next one is sent. */
export interface Replay {
  /** `digest` identifies the state that the earlier run had after the stage. */
  readonly stages: readonly { readonly records: readonly StoredRecord[]; readonly digest?: string }[]
  readonly profile: Profile
}

/** A replay stops comparing checkpoints after this many consecutive mismatches, because each comparison takes time. */
const maxMismatches = 4

/** How long the application may take to process a stage: with a comparison of its state afterwards, and without. */
const [comparedMs, orderedMs]: readonly [Millis, Millis] = [30_000, 1000]

/** Returns stages that end at the checkpoints of the earlier run. */
export function stagesByCheckpoint(
  records: readonly StoredRecord[],
  checkpoints: readonly Checkpoint[],
): Replay['stages'] {
  return [
    ...checkpoints.map(({ records: end, digest }, index) => ({
      records: records.slice(checkpoints[index - 1]?.records ?? 0, end),
      digest,
    })),
    { records: records.slice(checkpoints.at(-1)?.records ?? 0) },
  ]
}

/**
 * Returns one stage for each partition, starting with the partition of the last record. Kafka has no order across
 * partitions, and faults change that order, so a state that depends on it must show up as not reproducible.
 */
export function stagesByPartition(records: readonly StoredRecord[]): Replay['stages'] {
  const partitions = new Map<string, StoredRecord[]>()
  for (const stored of records.toReversed()) addTo(partitions, `${stored.record.topic}/${stored.partition}`, stored)
  return [...partitions.values()].map((reversed) => ({ records: reversed.toReversed() }))
}

/** Sends the stages, and returns for each checkpoint whether the state was the same as in the earlier run. */
export async function runReplay(
  { stages, profile }: Replay,
  state: StateWatch,
  send: (records: readonly StoredRecord[]) => Promise<void>,
  isOver: () => boolean,
): Promise<readonly boolean[]> {
  const matches: boolean[] = []
  for (const { records, digest } of stages) {
    if (isOver()) break
    await send(records)
    if (digest === undefined) await state.settle(profile, orderedMs)
    else if (matches.length - 1 - matches.lastIndexOf(true) < maxMismatches) {
      await state.settle(profile, comparedMs, digest)
      matches.push(state.digest === digest)
    }
  }
  return matches
}
