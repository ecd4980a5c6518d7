/** Orders and divides runs by their recorded durations, so that no long run is left to finish alone. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { TestResult, TestRun } from './test-runs.ts'

const path = 'test/support/runner/durations.json'
/** The order of shorter runs does not matter. */
const minSeconds = 5

const read = (): Record<string, number> => JSON.parse(readFileSync(path, 'utf8'))

export function longestFirst(runs: readonly TestRun[], seconds = read()): TestRun[] {
  // A long test without a recorded duration may be the slowest one.
  const secondsOf = ({ name }: TestRun): number => seconds[name] ?? (name.endsWith('.long') ? Number.MAX_VALUE : 0)
  return runs.toSorted((a, b) => secondsOf(b) - secondsOf(a))
}

/** One of `count` parts of a test run. The first part has the number 1. */
export interface Shard {
  readonly number: number
  readonly count: number
}

/** Returns the runs of one shard, longest first. Each run goes to the shard that has the least work so far. */
export function runsOfShard(runs: readonly TestRun[], { number, count }: Shard, seconds = read()): TestRun[] {
  const totals = Array<number>(count).fill(0)
  return longestFirst(runs, seconds).filter(({ name }) => {
    const index = totals.indexOf(Math.min(...totals))
    totals[index] += seconds[name] ?? minSeconds
    return index === number - 1
  })
}

export function recordDurations(results: readonly TestResult[]): void {
  const measured = Object.fromEntries(results.map(({ name, seconds }) => [name, Math.round(seconds)]))
  const entries = Object.entries({ ...read(), ...measured }).filter(
    ([name, seconds]) => seconds >= minSeconds || name.endsWith('.long'),
  )
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1))), null, 2)}\n`)
}
