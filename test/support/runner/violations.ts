/**
 * Collects the violations of the invariants that hold in every test. Each run has a file with one JSON string for each
 * violation, so that any process can report one, and no `catch` in a test can hide it.
 */
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs'

/** Fails the current run. Without the test runner, it throws. */
export function reportViolation(message: string): void {
  const path = process.env['SAMSA_VIOLATIONS_FILE']
  if (path === undefined) throw new Error(message)
  appendFileSync(path, `${JSON.stringify(message)}\n`)
}

/** Returns the violations in a file, and removes the file. */
export function takeViolations(path: string): string[] {
  if (!existsSync(path)) return []
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1)
  rmSync(path)
  return lines.map((line) => JSON.parse(line))
}
