/** Sends single requests to an S3-compatible store, each with a deadline and with retries. */
import { setTimeout as sleep } from 'node:timers/promises'
import { S3Client } from '@aws-sdk/client-s3'
import { backoffMs } from '../../../common/backoff.ts'
import type { Millis } from '../../../common/ids.ts'
import { duration } from '../../../common/quantities.ts'
import { credentialsOutage, isTemporary, isTokenExpired, responseOf, s3Failure } from './s3-errors.ts'
import type { S3Settings } from './s3-settings.ts'
import { S3Transport } from './s3-transport.ts'

/** The options that a command has for its location. */
export interface S3Options {
  /** How long an attempt waits for a response, and how long a failed request is retried. */
  readonly timeoutMs: Millis
  readonly warn: (text: string) => void
}

/** One attempt of a request. */
export interface Attempt {
  readonly client: S3Client
  readonly abortSignal: AbortSignal
  /** Postpones the deadline by the time that this many bytes need on a slow connection. */
  readonly allowTransfer: (bytes: number) => void
}

/** The slowest transfer that does not time out. An object of 8 MB may take about four minutes. */
const minBytesPerMs = 32
/** A connection looks idle while the operating system is still sending its buffer, so the limit is generous. */
const minIdleMs: Millis = 60_000

/** Replaces the SDK's retries, which are limited by count instead of by time, and do not cover a response's body. */
export class S3Requests {
  readonly #settings: S3Settings
  readonly #options: S3Options
  readonly #transport: S3Transport
  #region: string
  #client: S3Client
  #isFailing = false
  /** Whether a source is configured, or has supplied credentials before, as the role of a machine does. */
  #hasCredentialsSource: boolean

  constructor(settings: S3Settings, options: S3Options) {
    this.#settings = settings
    this.#options = options
    this.#transport = new S3Transport(settings.ca, Math.max(options.timeoutMs, minIdleMs))
    this.#region = settings.region
    this.#hasCredentialsSource = settings.hasCredentialsSource
    this.#client = this.#newClient()
  }

  /** Runs `request` until it succeeds. `action` describes it in messages. Throws Failure. */
  async send<T>(action: string, request: (attempt: Attempt) => Promise<T>): Promise<T> {
    const { timeoutMs, warn } = this.#options
    const { endpoint } = this.#settings
    let deadline: Millis | undefined
    for (let failures = 1; ; failures++) {
      const [client, region] = [this.#client, this.#region]
      try {
        const result = await withDeadline(client, timeoutMs, request)
        this.#isFailing = false
        this.#hasCredentialsSource = true
        return result
      } catch (error) {
        const place = endpoint === undefined ? `in region ${region}` : `at ${new URL(endpoint).host}`
        const subject = `cannot ${action} ${place}`
        const outage = this.#hasCredentialsSource ? credentialsOutage(subject, error) : undefined
        const failure = outage ?? s3Failure(subject, error)
        const bucketRegion = responseOf(error)?.region ?? region
        const isRedirected = bucketRegion !== region && !isTemporary(error, failure)
        // Credentials in the environment cannot change while the process runs.
        const needsToken = isTokenExpired(error) && this.#settings.client.credentials === undefined
        deadline ??= performance.now() + timeoutMs
        if (!(isTemporary(error, failure) || isRedirected || needsToken) || performance.now() >= deadline) throw failure
        if (isRedirected) this.#region = bucketRegion
        if ((isRedirected || needsToken) && client === this.#client) this.#client = this.#newClient()
        if (!isRedirected && !this.#isFailing)
          warn(`${failure.message} Retrying for up to ${timeoutMs / 1000} s (--timeout).`)
        this.#isFailing = !isRedirected
        await sleep(backoffMs(failures, 100, 2000))
      }
    }
  }

  /** Closes all connections. */
  close(): void {
    this.#transport.destroy()
  }

  /** Creates a client, which loads its credentials again, even from a file that was read before. */
  #newClient(): S3Client {
    const own = { region: this.#region, requestHandler: this.#transport, maxAttempts: 1, ignoreCache: true }
    return new S3Client({ ...this.#settings.client, ...own })
  }
}

async function withDeadline<T>(
  client: S3Client,
  limitMs: Millis,
  request: (attempt: Attempt) => Promise<T>,
): Promise<T> {
  const [abort, startedAt] = [new AbortController(), performance.now()]
  let allowedMs = limitMs
  let timer: NodeJS.Timeout | undefined
  // The signal alone would not end an attempt that is waiting for credentials.
  const expired = new Promise<never>((_, reject) => {
    const check = (): void => {
      const leftMs = startedAt + allowedMs - performance.now()
      if (leftMs > 0) return void (timer = setTimeout(check, Math.min(leftMs, minIdleMs)))
      reject(new Error(`the request timed out after ${duration(allowedMs)}`))
      abort.abort()
    }
    check()
  })
  const allowTransfer = (bytes: number): void => void (allowedMs += bytes / minBytesPerMs)
  try {
    return await Promise.race([request({ client, abortSignal: abort.signal, allowTransfer }), expired])
  } finally {
    clearTimeout(timer)
  }
}
