/** Exhaustive tables: checks a rule for every combination of its inputs. */
import { inspect } from 'node:util'
import type { Test } from 'tap'

type Choices = Readonly<Record<string, readonly unknown[]>>
type Combination<C extends Choices> = { readonly [Key in keyof C]: C[Key][number] }

export const booleans = [false, true] as const

/**
 * Calls `check` with every combination of the choices, and fails the test at the first combination for which it throws.
 * `check` should use `node:assert`, because thousands of tap assertions are slow.
 */
export async function checkCombinations<const C extends Choices>(
  t: Test,
  choices: C,
  check: (combination: Combination<C>) => unknown,
): Promise<void> {
  let rows: object[] = [{}]
  for (const [key, values] of Object.entries(choices))
    rows = rows.flatMap((row) => values.map((value) => ({ ...row, [key]: value })))
  for (const row of rows) {
    try {
      await check(row as Combination<C>)
    } catch (error) {
      t.fail('the rule does not hold', { combination: inspect(row, { depth: 4 }), reason: String(error) })
      return
    }
  }
  t.ok(rows.length > 0, `the rule holds for ${rows.length} combinations`)
}

/** Calls `check` with each row of a table, and reports the name of the first row for which it throws. */
export function checkCases<Row>(t: Test, cases: Record<string, Row>, check: (row: Row) => unknown): Promise<void> {
  return checkCombinations(t, { case: Object.keys(cases) }, (row) => check(cases[row.case] as Row))
}
