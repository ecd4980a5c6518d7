/** RestoreCredential (10044), version 0, a Samsa extension: sets the stored SCRAM keys of a user, given in base64. */
import { api, int16, int32, string } from '../schema.ts'

export const restoreCredential = api(10044, 'RestoreCredential', '0', '0+', {
  request: {
    user: string('0+'),
    mechanism: string('0+'),
    salt: string('0+'),
    storedKey: string('0+'),
    serverKey: string('0+'),
    iterations: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
  },
})
