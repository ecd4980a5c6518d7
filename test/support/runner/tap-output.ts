/** Interprets the TAP output of one test file. */

/** A test that did not run. */
export interface Skip {
  readonly title: string
  readonly reason: string
}

/** The outcome of one test file. */
export interface TapSummary {
  /** The number of tests without subtests. A file that only has top-level assertions is one case. */
  readonly cases: number
  readonly passed: number
  /** At least 1 if the process failed or its output is incomplete. */
  readonly failed: number
  readonly skips: readonly Skip[]
  /** The first line of the title of the first failure, which is the message if an error was thrown. */
  readonly firstFailure?: string
}

/** Counts the cases and assertions of a file, and lists its skips. A file that reports nothing at all has failed. */
export function summarize(output: string, exitCode: number | null): TapSummary {
  const counts = /^# \{ total: (\d+)(?:, pass: (\d+))?(?:, fail: (\d+))?/m.exec(output)
  const passed = Number(counts?.[2] ?? 0)
  const failed = Number(counts?.[3] ?? 0)
  const skips = [...output.matchAll(/^ *(?:not )?ok \d+ (?:- )?(.*?) ?# (?:SKIP|TODO)\b ?(.*)$/gm)].map(
    ([, title = '', reason = '']) => ({ title, reason: reason || 'no reason given' }),
  )
  const isComplete = exitCode === 0 && /^1\.\.\d+/m.test(output) && passed + skips.length > 0
  const firstFailure = /^ *not ok \d+ (?:- )?(.{1,400})/m.exec(output)?.[1]
  const depths = [...output.matchAll(/^( *)# Subtest\b/gm)].map(([, indent = '']) => indent.length)
  const cases = depths.filter((depth, index) => (depths[index + 1] ?? 0) <= depth).length || Math.min(1, passed)
  return {
    cases,
    passed,
    failed: isComplete ? failed : Math.max(1, failed),
    skips,
    ...(firstFailure && { firstFailure }),
  }
}

/** Returns the failed assertions with their diagnostics, or the end of the output if the process crashed. */
export function extractFailures(output: string): string {
  return output.match(/^( *)not ok .*\n(?:\1 +---\n[^]*?\n\1 +\.\.\.\n)?/gm)?.join('') ?? output.slice(-10_000)
}

/** Returns the titles of the failed tests at the top level, which are the files of a shared process. */
export function failedTopLevelTests(output: string): string[] {
  return [...output.matchAll(/^not ok \d+ - (.*?)(?: # time=.*)?$/gm)].map(([, title]) => title)
}
