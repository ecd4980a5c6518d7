/**
 * SaslAuthenticate (36), versions 0–2, outside of a SASL exchange. During an exchange, `SaslAuthenticator` handles it.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { saslAuthenticate } from '../../../protocol/schemas/36-sasl-authenticate.ts'
import { type ApiHandler, defineApi } from '../handler.ts'

export function saslAuthenticateApi(): ApiHandler {
  return defineApi({
    schema: saslAuthenticate,
    handle: () => failure('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication'),
    errorResponse: (_request, error, message) => failure(error, message),
  })
}

function failure(error: ErrorName, errorMessage: string) {
  return { errorCode: errorCode(error), errorMessage, authBytes: Buffer.alloc(0), sessionLifetimeMs: 0 }
}
