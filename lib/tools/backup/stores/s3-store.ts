/** A backup location in an S3-compatible store. */
import { createHash } from 'node:crypto'
import { DeleteObjectCommand, GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3'
import { usageFailure } from '../../common/failure.ts'
import type { ByteRange, ObjectStore, StoredObject } from './object-store.ts'
import { responseOf } from './s3-errors.ts'
import { type Attempt, type S3Options, S3Requests } from './s3-requests.ts'
import { readS3Settings, type S3Settings } from './s3-settings.ts'

/** Opens a location of the form `s3://BUCKET/PREFIX`. The caller must close it. Throws Failure. */
export async function openS3Store(location: string, options: S3Options): Promise<S3Store> {
  return new S3Store(location, await readS3Settings(), options)
}

/** Stores each object with a single request. */
class S3Store implements ObjectStore {
  readonly location: string
  readonly #bucket: string
  readonly #prefix: string
  readonly #hasSdkChecksums: boolean
  readonly #requests: S3Requests

  constructor(location: string, settings: S3Settings, options: S3Options) {
    const [bucket = '', ...path] = location.split('/').filter(Boolean).slice(1)
    if (!/^[\w.-]+$/.test(bucket))
      throw usageFailure(`"${location}" has no valid bucket name.`, 'Use s3://BUCKET/PREFIX.')
    this.location = location
    this.#bucket = bucket
    this.#prefix = path.map((part) => `${part}/`).join('')
    this.#hasSdkChecksums = settings.hasSdkChecksums
    this.#requests = new S3Requests(settings, options)
  }

  async put(name: string, parts: readonly Buffer[]): Promise<void> {
    const body = Buffer.concat(parts)
    // Buckets with Object Lock require a checksum, and this is the only one that all stores accept.
    const checksum = this.#hasSdkChecksums ? {} : { ContentMD5: createHash('md5').update(body).digest('base64') }
    await this.#send(`write ${name}`, ({ client, abortSignal, allowTransfer }) => {
      allowTransfer(body.length)
      return client.send(new PutObjectCommand({ ...this.#address(name), Body: body, ...checksum }), { abortSignal })
    })
  }

  get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    const part = range === undefined ? {} : { Range: `bytes=${range.position}-${range.position + range.bytes - 1}` }
    return this.#send(`read ${name}`, async ({ client, abortSignal, allowTransfer }) => {
      try {
        const response = await client.send(new GetObjectCommand({ ...this.#address(name), ...part }), { abortSignal })
        const chunks: Buffer[] = []
        for await (const chunk of response.Body as AsyncIterable<Buffer>) {
          chunks.push(chunk)
          allowTransfer(chunk.length)
        }
        const bytes = Buffer.concat(chunks)
        // HTTP allows a server to ignore the range.
        if (range === undefined || response.$metadata.httpStatusCode === 206) return bytes
        return bytes.subarray(range.position, range.position + range.bytes)
      } catch (error) {
        if (responseOf(error)?.status === 416) return Buffer.alloc(0)
        return ignoreMissing(error)
      }
    })
  }

  async list(folder: string): Promise<readonly StoredObject[]> {
    const objects: StoredObject[] = []
    let token: string | undefined
    do {
      const input = { Bucket: this.#bucket, Prefix: `${this.#prefix}${folder}/`, ContinuationToken: token }
      const page = await this.#send(`list ${folder}/`, async ({ client, abortSignal }) => {
        const response = await client.send(new ListObjectsV2Command(input), { abortSignal })
        // The SDK reads any other document as an empty listing, which would hide backups.
        if (response.IsTruncated === undefined || (response.IsTruncated && !response.NextContinuationToken))
          throw new Error('the response is not a complete ListObjectsV2 page')
        return response
      })
      for (const { Key: key = '', Size: bytes = 0, LastModified: time } of page.Contents ?? [])
        objects.push({ name: key.slice(this.#prefix.length), bytes, modifiedAt: time?.getTime() ?? 0 })
      token = page.IsTruncated === true ? page.NextContinuationToken : undefined
    } while (token !== undefined)
    return objects
  }

  async remove(name: string): Promise<void> {
    // Unlike AWS, Google Cloud Storage reports an error if the object is missing.
    await this.#send(`delete ${name}`, ({ client, abortSignal }) =>
      client.send(new DeleteObjectCommand(this.#address(name)), { abortSignal }).catch(ignoreMissing),
    )
  }

  close(): void {
    this.#requests.close()
  }

  #address(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name }
  }

  #send<T>(action: string, request: (attempt: Attempt) => Promise<T>): Promise<T> {
    return this.#requests.send(`${action} in ${this.location}`, request)
  }
}

function ignoreMissing(error: unknown): undefined {
  if (responseOf(error)?.code === 'NoSuchKey') return undefined
  throw error
}
