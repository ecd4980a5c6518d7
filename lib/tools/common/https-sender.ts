/** Sends HTTP requests with the TLS settings of client properties. */
import type { TlsOptions } from '../../client/api/client-options.ts'
import { sendHttp } from '../../client/http/send.ts'
import type { HttpSend } from '../../client/http/types.ts'
import type { ClientProperties } from './client-properties.ts'
import { tlsOptions, withOrderedChain, withPemStores } from './tls-properties.ts'

/** Returns a sender that uses the `ssl.*` keys. It reads their files at the first HTTPS request. */
export function senderWith(properties: ClientProperties): HttpSend {
  const hasTls = Object.keys(properties).some((key) => /^(enable\.)?ssl\./.test(key))
  let loading: Promise<TlsOptions> | undefined
  return async (url, request) => {
    if (!hasTls || !/^https:/i.test(url)) return sendHttp(url, request)
    loading ??= withPemStores(properties).then((all) => withOrderedChain(tlsOptions((key) => all[key])))
    return sendHttp(url, { ...request, tls: await loading })
  }
}
