/** `samsa chaos check`: gives the verdict on a recorded history again. */
import { parseEvent } from '../../chaos/core/events.ts'
import { HistoryChecker } from '../../chaos/core/history-checker.ts'
import { exit, Failure, readFailure } from '../../common/failure.ts'
import { eachLine } from '../../local-chaos/history-file.ts'
import { reserveReports, writeRunReports } from './report-files.ts'
import type { ReportFileFlags } from './report-flags.ts'
import { exitCodeOf, report, type ReportFlags } from './verdict-text.ts'

/** Rechecks a recorded history. */
export async function chaosCheck(path: string, flags: ReportFlags & ReportFileFlags): Promise<number> {
  await reserveReports(flags)
  const isApplicationHistory = (await firstLine(path)).startsWith('{"e":"application"')
  if (isApplicationHistory) return (await import('./application.ts')).checkApplication(path, flags)
  const checker = new HistoryChecker()
  let invalid = 0
  const onLine = (line: string, number: number): void => {
    const event = parseEvent(line)
    if (event === undefined) invalid ||= number
    else checker.add(event, number)
  }
  await eachLine(path, onLine).catch((error: unknown) => {
    throw readFailure(path, error)
  })
  const verdict = checker.verdict()
  if (invalid > 0)
    throw new Failure(exit.failed, `${path} is not the history of a chaos run: line ${invalid} is invalid.`, {
      advice: '"samsa chaos run" prints the path of its history.',
    })
  const place = { history: path, repeat: undefined, page: flags.report }
  await writeRunReports(verdict, place, flags)
  await report(verdict, flags, place)
  return exitCodeOf(verdict)
}

async function firstLine(path: string): Promise<string> {
  let first = ''
  await eachLine(path, (line, number) => {
    if (number === 1) first = line
  }).catch((error: unknown) => {
    throw readFailure(path, error)
  })
  return first
}
