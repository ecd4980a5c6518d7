/**
 * Chooses the mutants that share a run. A survivor must pass every test that reaches it, which takes minutes. Mutants
 * that have passed their nearest tests pass most others too, so they run together, and a failed group is halved.
 *
 * A group can only pass a test. Each detection comes from runs of a single mutant, so mutants that hide each other's
 * bugs can lower the score, but cannot raise it.
 */
import type { SampledMutant } from './sample.ts'
import { detectionRate, judge } from './verdicts.ts'
import type { Run } from './workspace.ts'

type Candidate = Pick<SampledMutant, 'id' | 'file'>

/** Returns the ids of the mutants for the next run of `test`. The first one is `id`, which must need that run. */
export function chooseGroup(id: string, test: string, mutants: readonly Candidate[], runs: readonly Run[]): string[] {
  const ofTest = runs.filter((run) => run.test === test)
  const reached = new Set(ofTest.flatMap(({ outcome, reached }) => (outcome === 'passed' ? reached : [])))
  const passed = new Set(ofTest.flatMap(({ outcome, mutants }) => (outcome === 'passed' ? mutants : [])))
  const failures = ofTest.filter(({ outcome }) => outcome !== 'passed').map(({ mutants }) => mutants)
  const culprits = new Set(failures.flatMap((group) => (group.length === 1 ? group : [])))
  if (culprits.has(id)) return [id]
  const others = mutants
    .filter((other) => other.id !== id && reached.has(other.id) && !passed.has(other.id) && !culprits.has(other.id))
    .filter((other) => judge(other, runs).kind === 'undecided')
    .map((other) => other.id)
  const unexplained = failures.findLast((group) => group.includes(id) && !group.some((member) => culprits.has(member)))
  if (unexplained === undefined) return [id, ...others].slice(0, Math.ceil(1 / detectionRate(test, runs)))
  const suspects = [id, ...others.filter((other) => unexplained.includes(other))]
  return suspects.slice(0, Math.ceil(suspects.length / 2))
}
