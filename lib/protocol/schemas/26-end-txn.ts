/** EndTxn (26), versions 0–5. From version 5, the response contains the producer's next epoch (KIP-890). */
import { api, bool, int16, int32, int64, string } from '../schema.ts'

export const endTxn = api(26, 'EndTxn', '0-5', '3+', {
  request: {
    transactionalId: string('0+'),
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    committed: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    producerId: int64('5+', { default: -1 }),
    producerEpoch: int16('5+', { default: -1 }),
  },
})
