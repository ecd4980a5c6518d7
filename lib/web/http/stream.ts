/** Streaming responses, which continue until the client disconnects or the server stops. */
import type { Context } from 'hono'
import { stream } from 'hono/streaming'
import type { Logger } from '../../common/deps.ts'
import { failureOf, HttpFailure, unknownFailure } from './failure.ts'

/** Writes to the response, and resolves when the client can accept more data. */
export type Write = (text: string) => Promise<unknown>

/** Dependencies of a streaming response. */
export interface StreamDeps {
  /** Aborted when the server stops. */
  readonly stopped: AbortSignal
  readonly logger: Logger
}

const stoppedFailure = new HttpFailure(503, 'BROKER_NOT_AVAILABLE', 'The server or the session has ended.')

/** Streams the response that `produce` writes. When `ended` is aborted, `produce` must return or throw. */
export function streamed(
  context: Context,
  { stopped, logger }: StreamDeps,
  produce: (write: Write, ended: AbortSignal) => Promise<void>,
): Response {
  return stream(context, async (out) => {
    const ended = new AbortController()
    const end = (): void => ended.abort()
    out.onAbort(end)
    stopped.addEventListener('abort', end)
    try {
      await produce((text) => out.write(text), ended.signal)
      stopped.throwIfAborted()
    } catch (thrown) {
      if (ended.signal.aborted && !stopped.aborted) return
      const error = stopped.aborted ? stoppedFailure : thrown
      // The status has already been sent, so report the error in the body.
      const { error: name, message } = failureOf(error) ?? unknownFailure
      if (failureOf(error) === undefined) logger.error({ err: error, path: context.req.path }, 'HTTP stream failed')
      const failure = { error: name, message }
      const isEvents = context.res.headers.get('content-type') === eventType
      await out.write(isEvents ? eventText('failure', failure) : `${JSON.stringify(failure)}\n`)
    } finally {
      stopped.removeEventListener('abort', end)
      // If one part of the stream has failed, stop the other parts too.
      end()
    }
  })
}

/** Formats a server-sent event. A browser that reconnects sends the last `id` that it received. */
export function eventText(event: string | undefined, data: unknown, id?: string): string {
  return jsonEventText(event, JSON.stringify(data), id)
}

/** Formats a server-sent event whose data is JSON text already. */
export function jsonEventText(event: string | undefined, json: string, id?: string): string {
  const name = event === undefined ? '' : `event: ${event}\n`
  return `${name}${id === undefined ? '' : `id: ${id}\n`}data: ${json}\n\n`
}

/** The media type of server-sent events. */
export const eventType = 'text/event-stream'
