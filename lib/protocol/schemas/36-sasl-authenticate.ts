/** SaslAuthenticate (36), versions 0–2. Version 1 adds the session lifetime (KIP-368). */
import { api, bytes, int16, int64, string } from '../schema.ts'

export const saslAuthenticate = api(36, 'SaslAuthenticate', '0-2', '2+', {
  request: { authBytes: bytes('0+') },
  response: {
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+' }),
    authBytes: bytes('0+'),
    sessionLifetimeMs: int64('1+'),
  },
})
