/** Shows the denials of background work, which no retry overcomes and no result reveals. */
import { describeAclError, ResponseError } from './errors.ts'

const maxRemembered = 1000

/** Wraps a listener for retried errors, so that each distinct ACL denial is also reported once as a warning. */
export function showingDenials(onRetry: (error: Error) => void, warn: (text: string) => void): (error: Error) => void {
  const shown = new Set<string>()
  return (error) => {
    onRetry(error)
    if (!(error instanceof ResponseError) || describeAclError(error) === undefined || shown.has(error.message)) return
    if (shown.size >= maxRemembered) shown.clear()
    shown.add(error.message)
    warn(`Background work was denied. ${error.message}`)
  }
}
