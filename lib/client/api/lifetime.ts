/**
 * Lifecycle shared by all clients. A client closes once, either explicitly or through an abort signal. It keeps the
 * process alive only while the application is awaiting it, and closes automatically before the process exits.
 */
import { beforeProcessEnds } from '../../common/process-exit.ts'
import { keepProcessAlive } from '../../common/system-deps.ts'
import { ClientError } from '../errors.ts'

/** Tracks a client from its construction until it is closed. */
export class Lifetime {
  readonly #end: () => Promise<void>
  readonly #signal: AbortSignal | undefined
  readonly #forget: () => void
  readonly #onAbort: () => void
  /** Number of calls that the application is awaiting. */
  #pending = 0
  #letProcessEnd = (): void => undefined
  #closing: Promise<void> | undefined

  /** `end` runs once: on `close`, or after the signal is aborted and `idle` has resolved. */
  constructor(
    signal: AbortSignal | undefined,
    end: () => Promise<void>,
    idle = (): Promise<void> => Promise.resolve(),
  ) {
    this.#end = end
    // The error is not lost: a later `close` call returns the same rejected promise.
    this.#onAbort = () => void idle().then(() => this.close().catch(() => undefined))
    this.#signal = signal
    // A failure here is deliberately left unhandled, so that the process exits with an error.
    this.#forget = beforeProcessEnds(() => void this.close())
    if (signal?.aborted === true) this.#onAbort()
    else signal?.addEventListener('abort', this.#onAbort, { once: true })
  }

  get isClosed(): boolean {
    return this.#closing !== undefined
  }

  /** Throws ClientError if the client is closed. */
  assertOpen(): void {
    if (this.#closing !== undefined) throw new ClientError('stopped', 'The client is closed.')
  }

  /** Keeps the process alive until `work` has settled. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    if (this.#pending++ === 0) this.#letProcessEnd = keepProcessAlive()
    try {
      return await work()
    } finally {
      if (--this.#pending === 0) this.#letProcessEnd()
    }
  }

  /** Closes the client. Repeated calls return the same promise. */
  close(): Promise<void> {
    return (this.#closing ??= this.during(() => this.#close()))
  }

  async #close(): Promise<void> {
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#forget()
    await this.#end()
  }
}

/** Rejects with the signal's reason if it is aborted before `work` has finished. */
export async function abortable<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
  if (signal === undefined) return work()
  signal.throwIfAborted()
  let onAbort = (): void => undefined
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason as Error)
    signal.addEventListener('abort', onAbort, { once: true })
  })
  try {
    return await Promise.race([work(), aborted])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}
