/** Compares the configs of a backup with the target cluster's configs. */
import type { Configs } from '../../../common/backup.ts'

/** A config that a restore sets. */
export interface ConfigDelta {
  readonly name: string
  readonly value: string
  readonly previous: string | undefined
}

/** Returns the configs in `wanted` that `current` lacks, or for which it has another value. */
export function configDeltas(wanted: Configs, current: Configs = {}): readonly ConfigDelta[] {
  return Object.entries(wanted)
    .map(([name, value]) => ({ name, value, previous: current[name] }))
    .filter(({ value, previous }) => value !== previous)
}
