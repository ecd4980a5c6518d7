/** A backup location in an S3-compatible store, which the usual `AWS_*` variables configure. */
import { setTimeout as sleep } from 'node:timers/promises'
import { S3Client, S3Errors } from '@bradenmacdonald/s3-lite-client'
import { backoffMs } from '../../../common/backoff.ts'
import { messageOf } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import { exit, Failure, systemCode, usageFailure } from '../../common/failure.ts'
import type { ByteRange, ObjectStore, StoredObject } from './object-store.ts'

/** The settings of an S3 location. */
export interface S3Options {
  readonly environment: Readonly<Record<string, string | undefined>>
  /** How long a failed request is retried. */
  readonly retryMs: Millis
  readonly warn: (text: string) => void
}

/** The error codes with a status below 500 that AWS documents as temporary. */
const temporaryCodes: readonly string[] = ['RequestTimeout', 'OperationAborted', 'ConditionalRequestConflict']

/** Stores each object with a single request. */
export class S3Store implements ObjectStore {
  readonly location: string
  readonly #options: S3Options
  readonly #client: S3Client
  readonly #prefix: string
  #isFailing = false

  /** `location` has the form `s3://BUCKET/PREFIX`. Throws Failure. */
  constructor(location: string, options: S3Options) {
    const [bucket = '', ...path] = location.split('/').filter(Boolean).slice(1)
    this.location = location
    this.#options = options
    this.#prefix = path.map((part) => `${part}/`).join('')
    this.#client = clientFor(bucket, options.environment)
  }

  async put(name: string, parts: readonly Buffer[]): Promise<void> {
    const body = Buffer.concat(parts)
    await this.#retried(`write ${name}`, () => this.#client.putObject(this.#prefix + name, body))
  }

  get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    const key = this.#prefix + name
    return this.#retried(`read ${name}`, async () => {
      try {
        const response = await (range === undefined
          ? this.#client.getObject(key)
          : this.#client.getPartialObject(key, { offset: range.position, length: range.bytes }))
        return Buffer.from(await response.arrayBuffer())
      } catch (error) {
        if (error instanceof S3Errors.ServerError && error.code === 'NoSuchKey') return undefined
        if (error instanceof S3Errors.ServerError && error.statusCode === 416) return Buffer.alloc(0)
        throw error
      }
    })
  }

  list(folder: string): Promise<readonly StoredObject[]> {
    return this.#retried(`list ${folder}/`, async () => {
      const objects: StoredObject[] = []
      for await (const { key, size, lastModified } of this.#client.listObjects({ prefix: `${this.#prefix}${folder}/` }))
        objects.push({ name: key.slice(this.#prefix.length), bytes: size, modifiedAt: lastModified.getTime() })
      return objects
    })
  }

  remove(name: string): Promise<void> {
    return this.#retried(`delete ${name}`, () => this.#client.deleteObject(this.#prefix + name))
  }

  async #retried<T>(action: string, request: () => Promise<T>): Promise<T> {
    const { retryMs, warn } = this.#options
    let deadline: Millis | undefined
    for (let failures = 1; ; failures++) {
      try {
        const result = await request()
        this.#isFailing = false
        return result
      } catch (error) {
        const failure = failureFor(`cannot ${action} in ${this.location} at ${this.#client.host}`, error)
        deadline ??= performance.now() + retryMs
        if (failure.exitCode !== exit.unreachable || performance.now() >= deadline) throw failure
        if (!this.#isFailing) warn(`${failure.message} Retrying for up to ${retryMs / 1000} s (--timeout).`)
        this.#isFailing = true
        await sleep(backoffMs(failures, 100, 2000))
      }
    }
  }
}

function clientFor(bucket: string, environment: S3Options['environment']): S3Client {
  const variable = (name: string): string | undefined => environment[`AWS_${name}`]?.trim() || undefined
  const [accessKey, secretKey, sessionToken] = ['ACCESS_KEY_ID', 'SECRET_ACCESS_KEY', 'SESSION_TOKEN'].map(variable)
  if (accessKey === undefined || secretKey === undefined)
    throw usageFailure(
      'an S3 location needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
      'For a profile or a role, "aws configure export-credentials --format env" prints these variables.',
    )
  const region = variable('REGION') ?? variable('DEFAULT_REGION') ?? 'us-east-1'
  const endpoint = variable('ENDPOINT_URL_S3') ?? variable('ENDPOINT_URL')
  if (endpoint !== undefined && !(/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint)))
    throw usageFailure('AWS_ENDPOINT_URL must be a URL that starts with http:// or https://.')
  return new S3Client({
    ...{ bucket, region, accessKey, secretKey },
    ...(sessionToken === undefined ? {} : { sessionToken }),
    endPoint: endpoint ?? `https://s3.${region}.amazonaws.com`,
    // The certificate of AWS does not cover bucket names with dots.
    pathStyle: endpoint !== undefined || bucket.includes('.'),
  })
}

function failureFor(action: string, error: unknown): Failure {
  if (!(error instanceof S3Errors.ServerError)) {
    const cause = error instanceof Error ? (error.cause ?? error) : error
    const exitCode = error instanceof S3Errors.S3Error ? exit.usage : exit.unreachable
    return new Failure(exitCode, `${action}: ${messageOf(cause) || systemCode(cause)}.`, { cause: error })
  }
  const { statusCode, code } = error
  const message = `${action}: ${code} (HTTP ${statusCode}).`
  if (statusCode >= 500 || statusCode === 429 || temporaryCodes.includes(code))
    return new Failure(exit.unreachable, message)
  if (statusCode === 301)
    return new Failure(exit.usage, message, { advice: 'Set AWS_REGION to the region of the bucket.' })
  return new Failure({ 403: exit.denied, 404: exit.notFound }[statusCode] ?? exit.failed, message, {
    advice: error.message,
  })
}
