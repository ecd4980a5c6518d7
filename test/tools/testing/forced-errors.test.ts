/** Tests which requests receive the errors injected by `fail()`. */
import t from 'tap'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import type { RequestContext } from '../../../lib/node/server/handler.ts'
import { ForcedErrors } from '../../../lib/tools/testing/forced-errors.ts'

t.test('an injected error matches a topic by name or by id', (t) => {
  const errors = new ForcedErrors((name) => (name === 'orders' ? 'id-of-orders' : undefined))
  const { handle } = errors.wrap({
    schema: produce,
    overlaps: true,
    waits: false,
    handle: () => 'handled',
    errorResponse: (_request, error) => error,
  })
  const context = {} as RequestContext
  const send = (topic: object, acks = -1) => handle({ acks, topicData: [{ name: '', topicId: '', ...topic }] }, context)
  errors.add('Produce', 'orders', 'REQUEST_TIMED_OUT', 3)
  t.equal(send({ name: 'other', partitionData: ['orders'] }), 'handled')
  t.equal(send({ name: 'orders' }), 'REQUEST_TIMED_OUT')
  t.equal(send({ topicId: 'id-of-orders' }), 'REQUEST_TIMED_OUT')
  t.equal(send({ name: 'orders' }, 0), 'close', 'without acknowledgements, there is no response')
  t.equal(send({ name: 'orders' }), 'handled', 'the error is used up after three requests')
  t.end()
})
