/** Builds and selects the findings of compatibility checks. */
import type { Finding } from './types.ts'

/** The maximum number of errors, and of warnings, that are reported for one pair of types. */
const maxFindings = 20

/** Returns an incompatibility. */
export function incompatible(message: string): Finding {
  return { severity: 'error', message }
}

/** Creates a warning about a change that is harmful, although the compatibility rules allow it. */
export function harmful(message: string): Finding {
  return { severity: 'warning', message }
}

/** Whether a finding makes the schemas incompatible. */
export function isError({ severity }: Finding): boolean {
  return severity === 'error'
}

/** Returns the first errors and the first warnings, so that a large schema cannot cause a huge response. */
export function firstFindings(findings: readonly Finding[]): Finding[] {
  const warnings = findings.filter((finding) => !isError(finding))
  return [...findings.filter(isError).slice(0, maxFindings), ...warnings.slice(0, maxFindings)]
}
