/** Decides from the runs so far whether the tests detect a mutant, or which test must run next. */
import type { SampledMutant } from './sample.ts'
import type { Run } from './workspace.ts'

export type Verdict =
  | { readonly kind: 'detected' | 'timeout'; readonly test: string }
  | { readonly kind: 'survived' | 'unreached' }
  | { readonly kind: 'undecided'; readonly test: string; readonly timeoutMs: number; readonly spentMs: number }

/** Ranks a test by its duration. Each word that its path shares with the mutated file makes it a likelier detector. */
function rank(file: string, { test, durationMs }: Run): number {
  const words = new Set(test.split(/\W/))
  return durationMs / 3 ** file.split(/\W/).filter((word) => words.has(word)).length
}

/** Judges a mutant. A failure or a timeout counts only if it repeats, and the repetition gets twice the time. */
export function judge({ id, file }: Pick<SampledMutant, 'id' | 'file'>, runs: readonly Run[]): Verdict {
  const reaching = runs.filter(({ outcome, reached }) => outcome === 'passed' && reached.includes(id))
  const own = runs.filter(({ mutant }) => mutant === id)
  let spentMs = 0
  for (const { test, durationMs } of reaching.sort((a, b) => rank(file, a) - rank(file, b))) {
    spentMs += durationMs
    const outcomes = own.filter((run) => run.test === test).map(({ outcome }) => outcome)
    if (outcomes.includes('passed')) continue
    if (outcomes.length >= 2) return { kind: outcomes.includes('failed') ? 'detected' : 'timeout', test }
    return { kind: 'undecided', test, timeoutMs: (3000 + 3 * durationMs) * (1 + outcomes.length), spentMs }
  }
  return { kind: reaching.length === 0 ? 'unreached' : 'survived' }
}

/** Counts verdicts. The score is a range while some mutants are undecided. */
export function score(verdicts: readonly Verdict[]): Record<Verdict['kind'], number> & { readonly score: string } {
  const counts = { detected: 0, timeout: 0, survived: 0, unreached: 0, undecided: 0 }
  for (const { kind } of verdicts) counts[kind]++
  const caught = counts.detected + counts.timeout
  const bounds = [caught, caught + counts.undecided].map((count) => `${((100 * count) / verdicts.length).toFixed(1)}%`)
  return { ...counts, score: [...new Set(bounds)].join(' to ') }
}
