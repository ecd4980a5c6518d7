/** Helpers that start an in-process node with an HTTP listener and send requests to it. */
import { request } from 'node:http'
import { request as secureRequest, type RequestOptions } from 'node:https'
import type { Test } from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { type Cluster, createCluster } from '../../../lib/tools/testing/index.ts'

/** A response with its body as text and, if it is JSON, parsed. */
export interface Answer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly text: string
  readonly json: unknown
}

/** Sends a request. A body that is not a string is sent as JSON. */
export type Ask = (
  method: string,
  path: string,
  body?: unknown,
  headers?: Readonly<Record<string, string>>,
) => Promise<Answer>

/** Returns a request function for a base URL. Unlike `fetch`, it allows any Host header, and a body with GET. */
export function askAt(url: string, options: RequestOptions = {}): Ask {
  return (method, path, body, headers = {}) =>
    new Promise((resolve, reject) => {
      const text = typeof body === 'string' ? body : body === undefined ? '' : JSON.stringify(body)
      const length = { 'content-length': String(Buffer.byteLength(text)) }
      const sent = (url.startsWith('https:') ? secureRequest : request)(
        `${url}${path}`,
        { ...options, method, headers: { ...length, ...headers }, agent: false },
        (response) => {
          const chunks: Buffer[] = []
          response.on('data', (chunk: Buffer) => chunks.push(chunk))
          response.once('error', reject)
          response.once('end', () => {
            const content = Buffer.concat(chunks).toString()
            const isJson = /[/+]json/.test(response.headers['content-type'] ?? '') && content !== ''
            resolve({
              status: response.statusCode ?? 0,
              headers: response.headers as Record<string, string>,
              text: content,
              json: isJson ? JSON.parse(content) : undefined,
            })
          })
        },
      )
      sent.once('error', reject)
      sent.end(text)
    })
}

/** Starts one node, which is stopped when the test ends. */
export async function nodeWithHttp(
  t: Test,
  set: Readonly<Record<string, string>> = {},
): Promise<{ readonly url: string; readonly ask: Ask; readonly cluster: Cluster }> {
  const url = `http://127.0.0.1:${await freePort()}`
  const cluster = await createCluster({
    set: { 'samsa.http.listener': url, 'auto.create.topics.enable': false, ...set },
  })
  t.teardown(() => cluster.stop())
  return { url, ask: askAt(url), cluster }
}

/** Reads server-sent events until `enough` returns a value, and resolves with that value. */
export async function eventsUntil<T>(
  url: string,
  enough: (event: string, data: Readonly<Record<string, unknown>>) => T | undefined,
  headers: Readonly<Record<string, string>> = {},
): Promise<T> {
  const ended = new AbortController()
  const response = await fetch(url, { signal: ended.signal, headers: { ...headers, accept: 'text/event-stream' } })
  let rest = ''
  const decoder = new TextDecoder()
  try {
    for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
      const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n\n')
      rest = parts.pop() ?? ''
      for (const part of parts) {
        const [, event = 'message', data = '{}'] = /^(?:event: (.*)\n)?(?:id: .*\n)?data: (.*)$/.exec(part) ?? []
        const result = enough(event, JSON.parse(data) as Record<string, unknown>)
        if (result !== undefined) return result
      }
    }
  } finally {
    ended.abort()
  }
  throw new Error(`${url} ended too early`)
}
