/** The requests, responses and errors of the HTTP sender. */
import type { Millis } from '../../common/ids.ts'
import type { TlsOptions } from '../api/client-options.ts'

export interface HttpRequest {
  /** The default is GET. */
  readonly method?: string
  /** An Authorization header takes precedence over the credentials in the URL. */
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer | undefined
  /** The limit for the whole request, including redirects and the body of the response. */
  readonly timeoutMs: Millis
  /** A caller that cannot validate its responses uses `return`, because a sign-in form also has status 200. */
  readonly redirects?: 'follow' | 'return'
  /** Requests share connections only if they pass the same object. */
  readonly tls?: TlsOptions | undefined
}

export interface HttpResponse {
  readonly status: number
  readonly statusText: string
  readonly headers: { readonly location?: string | undefined; readonly 'retry-after'?: string | undefined }
  readonly text: string
}

/** `sendHttp`, or a function that adds settings to its requests. */
export type HttpSend = (url: string, request: HttpRequest) => Promise<HttpResponse>

/** A request without a complete response. The message contains no credentials. */
export class HttpError extends Error {
  override readonly name = 'HttpError'
  /** The status, if only the body of the response is incomplete. */
  readonly status: number | undefined

  constructor(message: string, cause?: unknown, status?: number) {
    super(message, { cause })
    this.status = status
  }
}
