/** Observes requests for metrics and logging. An error in an observer is logged, and never changes the response. */
import type { Logger } from '../../../common/deps.ts'
import { Later } from '../../../io/later.ts'

/** Receives the outcome of a request. */
export interface Observer<T> {
  answered(response: T): void
  failed(error: unknown): void
}

/** Logs the error of an observer. */
export function logObserverError(logger: Logger, error: unknown): void {
  logger.error({ err: error }, 'could not count or log a request')
}

/** Runs `handle` and returns its result. `observer` is notified before any caller that awaits the result. */
export function observe<A>(handle: () => A, observer: Observer<Awaited<A>>, logger: Logger): A {
  const notify = (call: () => void): void => {
    try {
      call()
    } catch (error) {
      logObserverError(logger, error)
    }
  }
  let response: A
  try {
    response = handle()
  } catch (error) {
    notify(() => observer.failed(error))
    throw error
  }
  const answered = (settled: Awaited<A>): void => notify(() => observer.answered(settled))
  const failed = (error: unknown): void => notify(() => observer.failed(error))
  if (response instanceof Later) (response as Later<Awaited<A>>).listen(answered, failed)
  else if (response instanceof Promise) void response.then(answered, failed)
  else answered(response as Awaited<A>)
  return response
}
