/** Loads the simulator with a mutant of the core. */
import { loadMutant } from '../../support/mutation.ts'
import type { Mutant } from './mutants.ts'
import type { Outcome } from './run.ts'

/** The signature of the simulator in run.ts. */
export type Simulate = (seed: number, events: number, tracing?: boolean) => Outcome

/** Loads the simulator with this bug planted in the core. Throws unless the text to replace occurs exactly once. */
export async function loadSimulator({ name, edits }: Mutant): Promise<Simulate> {
  const changes = edits.map((edit) => ({ ...edit, file: `raft/${edit.file}` }))
  const { simulate } = (await loadMutant(name, changes, 'test/raft/simulation/run.ts')) as {
    readonly simulate: Simulate
  }
  return simulate
}
