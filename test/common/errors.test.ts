/** Errors and assertions. test/protocol/schemas.test.ts compares the error codes with Kafka's. */
import t from 'tap'
import { assert, AssertionError, unreachable } from '../../lib/common/assert.ts'
import { ApiError, errorCode, errorName, errorTable, isRetriable } from '../../lib/common/errors.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'

t.test('error names and codes map to each other, without gaps or duplicates', async (t) => {
  t.equal(errorCode('NONE'), 0)
  t.equal(errorCode('UNKNOWN_SERVER_ERROR'), -1)
  t.equal(errorName(3), 'UNKNOWN_TOPIC_OR_PARTITION')
  t.equal(errorName(12345), 'UNKNOWN_SERVER_ERROR')
  t.equal(isRetriable('NOT_LEADER_OR_FOLLOWER'), true)
  t.equal(isRetriable('INVALID_REQUEST'), false)
  const codes = errorTable().map((entry) => entry.code)
  t.equal(new Set(codes).size, codes.length, 'no code twice')
  t.strictSame(
    codes,
    codes.map((_, i) => i - 1),
    'no code is missing',
  )
})

t.test('an ApiError has a code and a message', async (t) => {
  assertMatch(t, new ApiError('TOPIC_ALREADY_EXISTS', 'Topic "a" exists.'), {
    code: 36,
    error: 'TOPIC_ALREADY_EXISTS',
    message: 'Topic "a" exists.',
    name: 'ApiError',
  })
  t.equal(new ApiError('INVALID_REQUEST').message, 'INVALID_REQUEST')
})

t.test('assert and unreachable throw AssertionError', async (t) => {
  assert(true, 'holds')
  assertThrows(t, () => assert(false, 'does not hold'), new AssertionError('does not hold'))
  assertThrows(t, () => unreachable('x' as never), /unreachable: "x"/)
})
