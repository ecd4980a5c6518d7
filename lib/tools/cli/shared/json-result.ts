/** Adds the failures of a command to its `--json` document, which is therefore held back until the command exits. */
import { exit, type Failure, kafkaErrorOf } from '../../common/failure.ts'
import { withAdvisedCluster } from './advised-commands.ts'

/** A command prints text, one JSON `document`, or a `stream` of JSON that its reader needs immediately. */
export type OutputKind = 'text' | 'document' | 'stream'

let kind: OutputKind = 'text'
let resultKeys: readonly string[] | undefined
let isQuery = false
let held: unknown
let failures: Failure[] = []

/** Sets the output of the command that is about to run. A query is a command that only reads. */
export function setOutputKind(next: OutputKind, purpose: 'query' | 'other' = 'other'): void {
  kind = next
  isQuery = purpose === 'query'
}

/** Declares the keys of the document, which must be known even if the command fails before it has a result. */
export function setResultKeys(keys: readonly string[] | undefined): void {
  resultKeys = keys
}

/** Prints a JSON document as one line, now or at the end of the command. */
export function writeJson(value: unknown): void {
  if (kind !== 'document') return write(value)
  write(held)
  held = value
}

/** Records a failure that is part of the command's result. */
export function recordFailure(failure: Failure): void {
  failures.push(failure)
}

/** Prints the held document with the failures. They go to stderr unless the result is known to be an object. */
export function finishJson(): void {
  const failed = { failures: failures.map(failureJson) }
  const hasFailed = failures.length > 0 && kind !== 'text'
  const fits = kind === 'document' && (held === undefined ? resultKeys !== undefined : !Array.isArray(held))
  write(hasFailed && fits ? { ...(held as object | undefined), ...unknownResults(), ...failed } : held)
  if (hasFailed && !fits) write(failed, process.stderr)
  ;[kind, resultKeys, held, failures] = ['text', undefined, undefined, []]
}

/** Returns false for each result that is missing, and for each list that a query has left empty because it failed. */
function unknownResults(): Readonly<Record<string, false>> {
  const document = held as Readonly<Record<string, unknown>> | undefined
  const mayHaveMissed =
    isQuery && failures.some(({ exitCode }) => exitCode === exit.unreachable || exitCode === exit.denied)
  const isEmpty = (value: unknown): boolean => Array.isArray(value) && value.length === 0
  const unknown = resultKeys?.filter((key) => document === undefined || (mayHaveMissed && isEmpty(document[key])))
  return Object.fromEntries(unknown?.map((key) => [key, false]) ?? [])
}

function failureJson(failure: Failure): object {
  const { exitCode, message, advice, resource, missing } = failure
  return {
    exitCode,
    error: kafkaErrorOf(failure),
    resource: resource ?? missing?.name ?? null,
    message,
    advice: advice === undefined ? null : withAdvisedCluster(advice),
  }
}

function write(value: unknown, stream: NodeJS.WriteStream = process.stdout): void {
  if (value !== undefined) stream.write(`${JSON.stringify(value)}\n`)
}
