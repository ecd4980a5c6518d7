/** Reads the `--sample` file. */
import { extname } from 'node:path'
import type { Match } from '../../chaos/core/application/match.ts'
import { readSample } from '../../chaos/core/application/sample.ts'
import { usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { csvRecords } from '../../connect/connectors/files/csv.ts'

/** Reads and parses a sample. Throws Failure if the file cannot be read, or has no value for `--match`. */
export async function readSampleFile(path: string, match: Match) {
  const text = await readText(path)
  const isCsv = extname(path).toLowerCase() === '.csv'
  const sample = readSample(text, match, isCsv ? parseCsv : undefined)
  if ('problem' in sample) throw usageFailure(`${path}: ${sample.problem}.`, sample.advice)
  return sample
}

/** Parses CSV and detects its delimiter, because spreadsheets use semicolons in some locales. */
function parseCsv(text: string): readonly (readonly string[])[] {
  const [heading = ''] = text.split('\n', 1)
  const delimiter = [',', ';', '\t'].reduce((a, b) => (heading.split(b).length > heading.split(a).length ? b : a))
  return Array.from(csvRecords(text, delimiter), ({ fields }) => fields)
}
