/** Formats the verdict on an application, for terminals and for the messages of failed tests. */
import { count, duration, plural } from '../../../../common/quantities.ts'
import { advice } from './advice.ts'
import type { JudgedEvent } from './events.ts'
import type { ApplicationVerdict, Finding } from './verdict.ts'

/** The maximum number of findings that are printed. */
const maxFindings = 3

/** Formats the numbers of inputs, results and faults as one line. */
export function totalsText({ begun, inputs, results, faults, longestPauseMs }: ApplicationVerdict): string {
  const out = begun === undefined || begun.out.length === 0 ? 'results' : begun.out.join(', ')
  const totals = `${begun?.in.join(', ') ?? 'records'} ${count(inputs)} → ${out} ${count(results)}`
  if (faults === 0) return totals
  return `${totals}      ${plural(faults, 'fault')} in ${begun?.seconds ?? '?'} s, longest pause ${duration(longestPauseMs)}`
}

/** Formats the findings, each with its timeline and advice. */
export function findingLines(verdict: ApplicationVerdict, judged: JudgedEvent | undefined): readonly string[] {
  return verdict.findings
    .slice(0, maxFindings)
    .flatMap((finding) => [
      `RED  ${headline(verdict, finding)}`,
      ...finding.story.map(({ t, text }) => `     ${(t / 1000).toFixed(1).padStart(5)} s  ${text}`),
      ...hints(verdict, finding, judged).map((line) => `     ${line}`),
    ])
}

function headline(verdict: ApplicationVerdict, { kind, id, record, results, others }: Finding): string {
  const { begun } = verdict
  const name = `${begun?.match ?? 'record'} ${id} (${record})`
  const records = others === 0 ? name : `${name} and ${plural(others, 'other record')}`
  const where = results.length === 0 ? '' : ` Output of ${begun?.match ?? 'record'} ${id}: ${results.join(', ')}.`
  switch (kind) {
    case 'missing':
      return `Missing output for ${records}.`
    case 'doubled':
      return `Duplicate output for ${records}.${where}`
    case 'reordered':
      return `Output out of key order for ${records}.${where}`
    case 'unfinished':
      return `${begun?.name ?? 'the application'} is stuck and never processed ${records}.`
  }
}

function hints({ begun }: ApplicationVerdict, { cause }: Finding, judged: JudgedEvent | undefined): readonly string[] {
  if (cause === null) return []
  const details = judged === undefined ? [] : evidence(cause, judged, begun?.match ?? 'it')
  return [...details, `Fix: ${advice[cause]}`]
}

function evidence(cause: string, { unlinked, example, elsewhere }: JudgedEvent, match: string): readonly string[] {
  if (cause === 'wrong-topic') return [`There are new records in other topics: ${elsewhere.join(', ')}.`]
  if (cause === 'wrong-match')
    return [`There are ${plural(unlinked, 'result')} without "${match}", such as ${example ?? ''}`]
  return []
}
