/** Converts the fatal errors of a stream application to failures with advice. */
import { shellWord } from '../../../common/shell-word.ts'
import { ProgramError, RecordError } from '../../streams/core/failures.ts'
import { exit, Failure } from '../../common/failure.ts'

/** Converts a ProgramError or RecordError of the application `name`, and returns any other error unchanged. */
export function programFailure(error: unknown, name: string, reword = (text: string) => text): unknown {
  if (error instanceof ProgramError) return new Failure(exit.failed, reword(error.message), { cause: error })
  if (!(error instanceof RecordError)) return error
  const failure = recordFailure(error, name)
  return failure.with({ advice: reword(failure.advice ?? '') || undefined })
}

function recordFailure(error: RecordError, name: string): Failure {
  const { message, topic, partition, offset, cause } = error
  const skip = `samsa stream skip ${shellWord(name)} --topic ${topic} --partition ${partition} --offset ${offset}`
  const advice = [
    "To continue after such errors, send failed records to a dead-letter topic: program(name, { errors: { topic: 'NAME' } }).",
    ...(offset < 0 ? [] : [`To skip only this record, run this command, and start the application again:\n  ${skip}`]),
  ]
  const detail = cause instanceof Error ? cause.stack : undefined
  return new Failure(exit.failed, message, { advice: advice.join('\n'), detail, cause })
}
