/** Writes the HTML page and the JUnit XML of a verdict. */
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { assert } from '../../../common/assert.ts'
import { createDirectory, writeDurably } from '../../../platform/durable-files.ts'
import { findInstalledFile } from '../../../platform/installation.ts'
import { parseEvent } from '../../chaos/core/events.ts'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import { reportHtml, reportJunit } from '../../chaos/report/markup.ts'
import type { Report } from '../../chaos/report/report.ts'
import { reportedEvents, RunReport } from '../../chaos/report/run-report.ts'
import { writeFailure } from '../../common/failure.ts'
import { eachLine } from '../../local-chaos/history-file.ts'
import type { ReportFileFlags } from './report-flags.ts'
import type { VerdictPlace } from './verdict-text.ts'

async function write(path: string, text: string): Promise<void> {
  try {
    await createDirectory(dirname(path))
    await writeDurably(path, text)
  } catch (error) {
    throw writeFailure(path, error)
  }
}

/**
 * Replaces the files of an earlier run, so that a command that ends without a verdict leaves no old pass behind. This
 * also finds an unwritable path before the run. Throws Failure.
 */
export async function reserveReports({ report, junit }: ReportFileFlags): Promise<void> {
  const reason = 'The command has ended without a verdict. Its output shows why.'
  if (junit !== undefined)
    await write(junit, reportJunit({ title: 'Chaos test', result: 'inconclusive', reasons: [reason] }))
  if (report !== undefined) await write(report, `<!doctype html><title>No verdict</title><p>${reason}\n`)
}

/** Writes the files for which a path is given. Throws Failure. */
export async function writeReports(report: Report, page: string | undefined, junit: string | undefined): Promise<void> {
  if (junit !== undefined) await write(junit, reportJunit(report))
  if (page === undefined) return
  const read = (name: string): Promise<string> => {
    const path = findInstalledFile(`dist/page/${name}`)
    assert(path !== undefined, 'the installation has the files of the report')
    return readFile(path, 'utf8')
  }
  await write(page, reportHtml(report, { script: await read('report.js'), styles: await read('report.css') }))
}

/** Writes the files of a chaos run. Throws Failure. */
export async function writeRunReports(
  verdict: Verdict,
  place: VerdictPlace,
  { junit }: ReportFileFlags,
): Promise<void> {
  const { history, page, repeat, script } = place
  if ((page ?? junit) === undefined) return
  const builder = new RunReport(verdict)
  const isReported = new RegExp(`^\\{"e":"(${reportedEvents.join('|')})"`)
  await eachLine(history, (line) => {
    const event = isReported.test(line) ? parseEvent(line) : undefined
    if (event !== undefined) builder.add(event)
  })
  await writeReports(builder.report({ Repeat: repeat, Script: script?.replay, History: history }), page, junit)
}
