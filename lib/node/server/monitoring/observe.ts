/** Observes requests for metrics and logging. An error in an observer is logged, and never changes the response. */
import type { Logger } from '../../../common/deps.ts'

/** Receives the outcome of a request. */
export interface Observer<T> {
  answered(response: T): void
  failed(error: unknown): void
}

/** Runs `handle` and returns its result. `observer` is notified before any caller that awaits the result. */
export function observe<A>(handle: () => A, observer: Observer<Awaited<A>>, logger: Logger): A {
  const notify = (call: () => void): void => {
    try {
      call()
    } catch (error) {
      logger.error({ err: error }, 'could not count or log a request')
    }
  }
  let response: A
  try {
    response = handle()
  } catch (error) {
    notify(() => observer.failed(error))
    throw error
  }
  if (response instanceof Promise) {
    void response.then(
      (settled: Awaited<A>) => notify(() => observer.answered(settled)),
      (error: unknown) => notify(() => observer.failed(error)),
    )
  } else {
    notify(() => observer.answered(response as Awaited<A>))
  }
  return response
}
