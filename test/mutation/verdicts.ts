/** Decides from the runs so far whether the tests detect a mutant, or which test must run next. */
import type { SampledMutant } from './sample.ts'
import type { Run } from './workspace.ts'

export type Verdict =
  | { readonly kind: 'detected' | 'timeout'; readonly test: string }
  | { readonly kind: 'survived' | 'unreached' }
  | { readonly kind: 'undecided'; readonly test: string; readonly timeoutMs: number; readonly passedTests: number }

/** Estimates the share of mutants that a test detects. Each mutant of a group that has passed counts separately. */
export function detectionRate(test: string, runs: readonly Run[]): number {
  const [passed, failed] = [new Set<string>(), new Set<string>()]
  for (const { mutants, outcome } of runs.filter((run) => run.test === test))
    if (outcome === 'passed') for (const id of mutants) passed.add(id)
    else if (mutants.length === 1) failed.add(mutants.join())
  return (failed.size + 1) / (failed.size + passed.size + 2)
}

/**
 * Estimates the time that a test needs for one detection. A test is a likelier detector if it has detected other
 * mutants, and for each word that its path shares with the mutated file.
 */
function expectedCost(file: string, { test, durationMs }: Run, runs: readonly Run[]): number {
  const words = new Set(test.split(/\W/))
  const nearness = 3 ** file.split(/\W/).filter((word) => words.has(word)).length
  return Math.max(1000, durationMs) / nearness / detectionRate(test, runs)
}

/**
 * Judges a mutant. A failure or a timeout counts only if the mutant ran alone and the result repeats. The repetition
 * gets twice the time.
 */
export function judge({ id, file }: Pick<SampledMutant, 'id' | 'file'>, runs: readonly Run[]): Verdict {
  const reaching = runs.filter(({ outcome, reached }) => outcome === 'passed' && reached.includes(id))
  const own = runs.filter(
    ({ mutants, outcome }) => mutants.includes(id) && (mutants.length === 1 || outcome === 'passed'),
  )
  const [next] = reaching
    .map((coverage) => ({
      ...coverage,
      cost: expectedCost(file, coverage, runs),
      outcomes: own.filter(({ test }) => test === coverage.test).map(({ outcome }) => outcome),
    }))
    .filter(({ outcomes }) => !outcomes.includes('passed'))
    .sort((a, b) => b.outcomes.length - a.outcomes.length || a.cost - b.cost)
  if (next === undefined) return { kind: reaching.length === 0 ? 'unreached' : 'survived' }
  const { test, outcomes, durationMs } = next
  if (outcomes.length >= 2) return { kind: outcomes.includes('failed') ? 'detected' : 'timeout', test }
  const passedTests = own.filter(({ outcome }) => outcome === 'passed').length
  return { kind: 'undecided', test, timeoutMs: (3000 + 3 * durationMs) * (1 + outcomes.length), passedTests }
}

/** Counts verdicts. The score is a range while some mutants are undecided. */
export function score(verdicts: readonly Verdict[]): Record<Verdict['kind'], number> & { readonly score: string } {
  const counts = { detected: 0, timeout: 0, survived: 0, unreached: 0, undecided: 0 }
  for (const { kind } of verdicts) counts[kind]++
  const caught = counts.detected + counts.timeout
  const bounds = [caught, caught + counts.undecided].map((count) => `${((100 * count) / verdicts.length).toFixed(1)}%`)
  return { ...counts, score: [...new Set(bounds)].join(' to ') }
}
