/** Loads the simulator with a mutant of the core. */
import { loadMutant } from '../../support/mutation.ts'
import type { Mutant } from './mutants.ts'
import type { Outcome } from './run.ts'

/** The signature of the simulator in run.ts. */
export type Simulate = (seed: number, steps: number) => Outcome

/** Loads the simulator with this bug planted in the core. Throws unless the text to replace occurs exactly once. */
export async function loadSimulator({ name, file, edits, joinsWithAnyStart }: Mutant): Promise<Simulate> {
  const changes = edits.map(([find, replace]) => ({ file: `lib/node/replication/${file}`, find, replace }))
  if (joinsWithAnyStart === true) {
    const find = 'Math.max(progress.logStartOffset, 0) >= state.log.logStartOffset'
    changes.push({ file: 'lib/node/replication/leader.ts', find, replace: 'true' })
  }
  const { simulate } = (await loadMutant(name, changes, 'test/node/replication/run.ts')) as {
    readonly simulate: Simulate
  }
  return simulate
}
