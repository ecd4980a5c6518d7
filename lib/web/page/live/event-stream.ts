/**
 * A server-sent events client that supports authentication. The browser's EventSource cannot set an Authorization
 * header.
 */

/** Receives the events of a stream. */
export interface StreamListener {
  onOpen(): void
  /** Called for each event. The default name is `message`, and the default id is empty. */
  onEvent(name: string, data: string, id: string): void
}

/** The server rejected the stream request. The message is shown to the user. */
export class StreamRejection extends Error {
  override readonly name = 'StreamRejection'
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** Reads events until the stream ends or `ended` is aborted. Throws StreamRejection and network errors. */
export async function readEvents(
  url: string,
  headers: Readonly<Record<string, string>>,
  ended: AbortSignal,
  listener: StreamListener,
): Promise<void> {
  const accept = { accept: 'text/event-stream' }
  const response = await fetch(url, { headers: { ...headers, ...accept }, credentials: 'omit', signal: ended })
  if (!response.ok || response.body === null) {
    const { message } = (await response.json()) as { readonly message?: string }
    throw new StreamRejection(response.status, message ?? response.statusText)
  }
  listener.onOpen()
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const events = (rest + value).split('\n\n')
    rest = events.pop() ?? ''
    for (const event of events) {
      // Do not use ".*" here. JSON may contain U+2028, which ends a line in a regular expression but not in the stream.
      const field = (name: string): string | undefined => new RegExp(`(?:^|\n)${name}: ([^\n]*)`).exec(event)?.[1]
      listener.onEvent(field('event') ?? 'message', field('data') ?? '', field('id') ?? '')
    }
  }
}
