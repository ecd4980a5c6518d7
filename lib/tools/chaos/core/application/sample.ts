/**
 * Generates an application's input records, from a sample (JSON lines, CSV or plain text) or from a built-in template.
 */
import { fieldOf, type Match, type MatchPlace, withField } from './match.ts'

/** A record to send. `id` links it to its results. */
export interface MadeRecord {
  readonly id: string
  readonly key: string | null
  readonly value: string
  readonly headers: readonly { readonly key: string; readonly value: string }[]
}

/** A line of the sample, which is a JSON document or plain text. */
type Template = { readonly document: object } | { readonly text: string }

/** The reason why a sample cannot be used, and how to fix it. */
export interface SampleProblem {
  readonly problem: string
  readonly advice: string
}

/** Parses a sample into templates. `rows` parses CSV, whose first row has the field names. */
export function readSample(
  text: string,
  match: Match,
  rows: ((text: string) => readonly (readonly string[])[]) | undefined,
): readonly Template[] | SampleProblem {
  const templates = rows === undefined ? lineTemplates(text) : rowTemplates(rows(text))
  if ('problem' in templates) return templates
  if (templates.length === 0) return { problem: 'the file is empty', advice: 'Each line is one record.' }
  const { input } = match
  if (input.in !== 'field') return templates
  const index = templates.findIndex(
    (template) => !('document' in template) || fieldOf(template.document, input.path) === undefined,
  )
  const invalid = templates[index]
  if (invalid === undefined) return templates
  const name = input.path.join('.')
  if ('text' in invalid)
    return {
      problem: `record ${index + 1} is plain text, which has no field "${name}"`,
      advice: 'Match records by key (--match key) or by header (--match header:NAME).',
    }
  const fields = Object.keys(invalid.document)
  return {
    problem: `record ${index + 1} has no field "${name}"`,
    advice: `Its fields are ${fields.join(', ') || 'none'}: choose one with --match.`,
  }
}

/** Parses the sample as JSON lines if its first line is an object, and as plain text otherwise. */
function lineTemplates(text: string): readonly Template[] | SampleProblem {
  const lines = text.split(/\r?\n/).flatMap((line, index) => (line.trim() === '' ? [] : [{ line, number: index + 1 }]))
  if (!/^\s*\{/.test(lines[0]?.line ?? '')) return lines.map(({ line }) => ({ text: line }))
  const templates: Template[] = []
  for (const { line, number } of lines) {
    const document = parseObject(line)
    if (document === undefined)
      return { problem: `line ${number} is not a JSON object`, advice: 'Write one JSON object per line.' }
    templates.push({ document })
  }
  return templates
}

function rowTemplates([names = [], ...rows]: readonly (readonly string[])[]): readonly Template[] {
  const nonEmpty = rows.filter((row) => row.some((field) => field.trim() !== ''))
  return nonEmpty.map((row) => ({
    document: Object.fromEntries(names.map((name, index) => [name.trim(), row[index] ?? ''])),
  }))
}

function parseObject(line: string): object | undefined {
  try {
    const document: unknown = JSON.parse(line)
    return typeof document === 'object' && document !== null && !Array.isArray(document) ? document : undefined
  } catch {
    return undefined
  }
}

/** Returns the template that is used without a sample. */
function defaultTemplate({ input }: Match): Template {
  const document = { item: 'coffee', amount: 3 }
  return { document: input.in === 'field' ? (withField(document, input.path, 0) as object) : document }
}

/**
 * Returns a record generator. Each record has a unique value for `--match`. Keys repeat, so that per-key ordering can
 * be checked.
 */
export function recordMaker(
  match: Match,
  sample: readonly Template[] | undefined,
  firstId: number,
  keys: number,
): (number: number) => MadeRecord {
  const templates = sample ?? [defaultTemplate(match)]
  return (number) => {
    const template = templates[number % templates.length] as Template
    const id = firstId + number
    const key = match.input.in === 'key' ? String(id) : keys === 0 ? null : `key-${number % keys}`
    const headers = match.input.in === 'header' ? [{ key: match.input.name, value: String(id) }] : []
    return { id: String(id), key, headers, value: renderValue(template, match.input, id) }
  }
}

function renderValue(template: Template, location: MatchPlace, id: number): string {
  if ('text' in template) return template.text
  if (location.in !== 'field') return JSON.stringify(template.document)
  // The id keeps the JSON type that it has in the sample, because the application may validate it.
  const isText = typeof fieldOf(template.document, location.path) === 'string'
  return JSON.stringify(withField(template.document, location.path, isText ? String(id) : id))
}
