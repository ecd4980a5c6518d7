/** The error of a client that has tried every broker. */
import { messageOf } from '../common/errors.ts'
import { ClientError } from './errors.ts'

/** Combines connection failures into one error. Any other kind of error is returned unchanged. */
export function unreachable(failures: readonly unknown[]): unknown {
  const [first] = failures
  const plain = failures.find(
    (failure) => !(failure instanceof ClientError) || failure.kind === 'stopped' || failure.kind === 'handshake',
  )
  if (plain !== undefined || failures.length === 1) return plain ?? first
  const reasons = failures.map((failure) => `  ${messageOf(failure)}`)
  return new ClientError('connect', `None of ${failures.length} brokers can be reached:\n${reasons.join('\n')}`, first)
}
