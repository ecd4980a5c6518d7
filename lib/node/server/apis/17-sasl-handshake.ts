/** SaslHandshake (17), versions 0–1, on listeners without SASL. On SASL listeners, `SaslAuthenticator` handles it. */
import { errorCode } from '../../../common/errors.ts'
import { saslHandshake } from '../../../protocol/schemas/17-sasl-handshake.ts'
import { type ApiHandler, defineApi } from '../handler.ts'

export function saslHandshakeApi(): ApiHandler {
  return defineApi({
    schema: saslHandshake,
    handle: () => ({ errorCode: errorCode('ILLEGAL_SASL_STATE'), mechanisms: [] }),
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), mechanisms: [] }),
  })
}
