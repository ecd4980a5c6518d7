/** Tests the messages for broker errors. */
import t from 'tap'
import { ResponseError } from '../../../lib/client/errors.ts'
import { failureOf } from '../../../lib/tools/common/failure.ts'

function reported(error, detail: string | null, topic?: string) {
  const { exitCode, message } = failureOf(new ResponseError(error, '127.0.0.1:9092', detail), topic)
  return [exitCode, message]
}

t.test('a message names the topic only if it is known', async (t) => {
  t.strictSame(reported('LEADER_NOT_AVAILABLE', null, 'orders'), [
    3,
    'a partition of topic "orders" has no leader at the moment.',
  ])
  t.strictSame(reported('LEADER_NOT_AVAILABLE', null), [3, 'the cluster rejected the request: LEADER_NOT_AVAILABLE'])
  t.strictSame(reported('KAFKA_STORAGE_ERROR', null, 'orders'), [
    1,
    'a broker cannot read or write its log of topic "orders".',
  ])
  t.strictSame(reported('KAFKA_STORAGE_ERROR', null), [1, 'the cluster rejected the request: KAFKA_STORAGE_ERROR'])
  t.strictSame(reported('OFFSET_OUT_OF_RANGE', 'The log starts at 5.'), [1, 'The log starts at 5.'])
})
