/**
 * SaslHandshake (17), versions 0–1. With version 0, the SASL tokens follow as raw frames. With version 1, they are sent
 * in SaslAuthenticate requests.
 */
import { api, int16, listOf, string } from '../schema.ts'

export const saslHandshake = api(17, 'SaslHandshake', '0-1', 'none', {
  request: { mechanism: string('0+') },
  response: { errorCode: int16('0+'), mechanisms: listOf('0+', string) },
})
