/** Sends HTTP requests with the TLS settings of client properties, which `fetch` cannot take. */
import type { RequestOptions } from 'node:https'
import { text } from 'node:stream/consumers'
import type { HttpSend } from '../../client/schemas/transport.ts'
import type { ClientProperties } from './client-properties.ts'
import { tlsOptions, withOrderedChain, withPemStores } from './tls-properties.ts'

/** Returns a sender that uses the `ssl.*` keys. It reads their files at the first request. */
export function senderWith(properties: ClientProperties): HttpSend {
  const hasTls = Object.keys(properties).some((key) => /^(enable\.)?ssl\./.test(key))
  let loading: Promise<RequestOptions> | undefined
  return async (url, { body, ...options }) => {
    if (!hasTls || !/^https:/i.test(url)) return fetch(url, { ...options, body })
    loading ??= withPemStores(properties).then(
      (all) => withOrderedChain(tlsOptions((key) => all[key])) as RequestOptions,
    )
    const [tls, { request }] = await Promise.all([loading, import('node:https')])
    return new Promise((resolve, reject) => {
      request(url, { ...tls, ...options }, (response) =>
        resolve({ status: response.statusCode ?? 0, text: () => text(response) }),
      )
        .on('error', reject)
        .end(body ?? undefined)
    })
  }
}
