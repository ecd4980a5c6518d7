/**
 * ListTransactions (66), versions 0–2 (KIP-664). Version 1 adds a duration filter (KIP-994), and version 2 adds a
 * pattern filter (KIP-1152).
 */
import { api, array, int16, int32, int64, listOf, string } from '../schema.ts'

export const listTransactions = api(66, 'ListTransactions', '0-2', '0+', {
  request: {
    stateFilters: listOf('0+', string),
    producerIdFilters: listOf('0+', int64),
    durationFilter: int64('1+', { default: -1 }),
    transactionalIdPattern: string('2+', { nullable: '2+', default: null }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    unknownStateFilters: listOf('0+', string),
    transactionStates: array('0+', {
      transactionalId: string('0+'),
      producerId: int64('0+'),
      transactionState: string('0+'),
    }),
  },
})
