/** Checks that the simulator of a core detects hand-written bugs. */
import t from 'tap'
import { type Edit, loadMutant } from './mutation.ts'

/** A bug that automatic mutation cannot express, such as a reordering or a wrong variable. */
export interface PlantedBug {
  /** Describes the bug, and where it has occurred. */
  readonly about: string
  readonly edits: readonly Edit[]
  /** A seed that has detected the bug. It runs first, which saves the search. */
  readonly killedBy?: number
}

/** Runs one seed with the exports of a simulator. Returns or throws the failure, if there is one. */
type RunSeed = (simulator: never, seed: number) => string | undefined | Promise<string | undefined>

/** Adds a test for each bug, which plants it in the module `entry` and searches the seeds up to `lastSeed`. */
export function testPlantedBugs(bugs: readonly PlantedBug[], entry: string, lastSeed: number, run: RunSeed): void {
  for (const { about, edits, killedBy = 1 } of bugs)
    void t.test(`detects the planted bug: ${about}`, async (t) => {
      const simulator = (await loadMutant(about, edits, entry)) as never
      for (const seed of new Set([killedBy, ...Array.from({ length: lastSeed }, (_, index) => index + 1)])) {
        const failure = await Promise.resolve()
          .then(() => run(simulator, seed))
          .catch(String)
        // A ReferenceError means that the edit no longer fits the source.
        if (failure !== undefined)
          return t.notOk(failure.includes('ReferenceError'), `seed ${seed}: ${failure.split('\n')[0]}`)
      }
      return t.fail(`not detected by ${lastSeed} seeds`)
    })
}
