/** Streaming responses, which continue until the client disconnects or the server stops. */
import type { ServerResponse } from 'node:http'
import type { Context } from 'hono'
import type { Logger } from '../../common/deps.ts'
import { failureOf, HttpFailure, unknownFailure } from './failure.ts'
import type { MemoryHolder } from '../../io/memory-pool.ts'
import type { AppBindings } from './app-server.ts'
import { onClosed, responseHolder } from './budget.ts'
import type { HttpDeps } from './types.ts'

/** Writes to the response, and resolves when the client can accept more data. */
export type Write = (text: string) => Promise<unknown>

/** Dependencies of a streaming response. */
export interface StreamDeps {
  /** Aborted when the server stops. */
  readonly stopped: AbortSignal
  readonly logger: Logger
}

const stoppedFailure = new HttpFailure(503, 'BROKER_NOT_AVAILABLE', 'The server or the session has ended.')

/** Writes a response. When `ended` is aborted, it must return or throw. `client` is the holder of its memory. */
type Produce = (write: Write, ended: AbortSignal, client: MemoryHolder) => Promise<void>

/**
 * Returns a body without a queue, so a write resolves only when the socket can take more. `run` starts when the body is
 * first read, which never happens for HEAD. The stream ends when the response closes.
 */
function bodyOf(
  response: ServerResponse,
  run: (write: Write, ended: AbortController) => Promise<void>,
): ReadableStream {
  const ended = new AbortController()
  const waiting: (() => void)[] = []
  let state: 'new' | 'open' | 'closed' = 'new'
  const resume = (): void => waiting.splice(0).forEach((resolve) => resolve())
  const cancel = (): void => {
    state = 'closed'
    ended.abort()
    resume()
  }
  onClosed(response, cancel)
  const pull = (body: ReadableStreamDefaultController<Uint8Array>): void => {
    if (state !== 'new') return resume()
    state = 'open'
    const write: Write = (text) =>
      new Promise<void>((resolve) => {
        if (state === 'closed') return resolve()
        waiting.push(resolve)
        body.enqueue(Buffer.from(text))
      })
    void run(write, ended).then(() => {
      if (state === 'open') body.close()
      cancel()
    })
  }
  return new ReadableStream({ pull, cancel }, { highWaterMark: 0 })
}

/** Counts a record stream until its response closes. Throws HttpFailure if the node has no descriptors for it. */
export function takeStreamSlot(context: Context, { streamSlots }: HttpDeps): void {
  if (streamSlots === undefined) return
  if (streamSlots.free <= 0)
    throw new HttpFailure(
      503,
      'BROKER_NOT_AVAILABLE',
      'Too many record streams are open. Try again later, or raise the open file limit of the node.',
    )
  streamSlots.free--
  onClosed((context.env as AppBindings).outgoing, () => streamSlots.free++)
}

/** Streams the response that `produce` writes. */
export function streamed(context: Context, { stopped, logger }: StreamDeps, produce: Produce): Response {
  const { outgoing } = context.env as AppBindings
  const body = bodyOf(outgoing, async (write, ended) => {
    const end = (): void => ended.abort()
    stopped.addEventListener('abort', end)
    try {
      await produce(write, ended.signal, responseHolder(outgoing))
      stopped.throwIfAborted()
    } catch (thrown) {
      if (ended.signal.aborted && !stopped.aborted) return
      const error = stopped.aborted ? stoppedFailure : thrown
      // The status has already been sent, so report the error in the body.
      const { error: name, message } = failureOf(error) ?? unknownFailure
      if (failureOf(error) === undefined) logger.error({ err: error, path: context.req.path }, 'HTTP stream failed')
      const failure = { error: name, message }
      const isEvents = context.res.headers.get('content-type') === eventType
      await write(isEvents ? eventText('failure', failure) : `${JSON.stringify(failure)}\n`)
    } finally {
      stopped.removeEventListener('abort', end)
    }
  })
  // Without this header, the adapter reads the first chunks ahead, and keeps them for as long as the stream lasts.
  if (outgoing.req.httpVersion !== '1.0') context.header('Transfer-Encoding', 'chunked')
  return context.newResponse(body)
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
