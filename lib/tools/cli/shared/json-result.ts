/** Adds the failures of a command to its `--json` document, which is therefore held back until the command exits. */
import { type Failure, kafkaErrorOf } from '../../common/failure.ts'
import { withAdvisedCluster } from './advised-commands.ts'

/** A command prints text, one JSON `document`, or a `stream` of JSON that its reader needs immediately. */
export type OutputKind = 'text' | 'document' | 'stream'

let kind: OutputKind = 'text'
let held: unknown
let failures: Failure[] = []

/** Sets the output of the command that is about to run. */
export function setOutputKind(next: OutputKind): void {
  kind = next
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

/** Prints the held document with the failures. A stream or an array has no place for them, so they go to stderr. */
export function finishJson(): void {
  const failed = { failures: failures.map(failureJson) }
  const hasFailed = failures.length > 0 && kind !== 'text'
  const fits = kind === 'document' && !Array.isArray(held)
  write(hasFailed && fits ? { ...(held as object | undefined), ...failed } : held)
  if (hasFailed && !fits) write(failed, process.stderr)
  ;[kind, held, failures] = ['text', undefined, []]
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
