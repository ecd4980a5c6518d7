/** Codecs of the public client. */
import t from 'tap'
import { bytes, json, type StandardSchema, text } from '../../lib/client/api/codecs.ts'
import { assertThrows } from '../support/assertions.ts'

/** A validator with a transformation: it accepts an ISO date in `at` and returns a Date. */
const visit: StandardSchema<{ readonly at: string }, { readonly at: Date }> = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate(value) {
      const at = typeof value === 'object' && value !== null && 'at' in value ? value.at : undefined
      return typeof at === 'string'
        ? { value: { at: new Date(at) } }
        : { issues: [{ message: 'expected a date', path: ['at'] }] }
    },
  },
}

t.test('each codec decodes what it has encoded', (t) => {
  const binary = Buffer.from([0, 255])
  t.equal(text.decode(Buffer.from(text.encode('größer'))), 'größer')
  t.equal(bytes.encode(binary), binary)
  t.strictSame(bytes.encode('text'), Buffer.from('text'))
  const plain = json<{ readonly id: number }>()
  t.strictSame(plain.decode(Buffer.from(plain.encode({ id: 1 }))), { id: 1 })
  assertThrows(t, () => json<unknown>().encode(undefined), { message: /cannot be sent as JSON/ })
  t.end()
})

t.test('a schema validates values both when they are encoded and when they are decoded', (t) => {
  const codec = json(visit)
  const at = '2026-01-02T03:04:05.000Z'
  const encoded = Buffer.from(codec.encode({ at }))
  t.equal(encoded.toString(), JSON.stringify({ at }), 'the input is sent, not the transformed value')
  t.strictSame(codec.decode(encoded), { at: new Date(at) })
  assertThrows(t, () => codec.encode({ at: 5 as unknown as string }), {
    message: 'The value is invalid: at: expected a date',
  })
  assertThrows(t, () => codec.decode(Buffer.from('{}')), { message: /at: expected a date/ })
  const late = json({
    '~standard': { ...visit['~standard'], validate: () => Promise.resolve({ value: { at: new Date(0) } }) },
  })
  assertThrows(t, () => late.encode({ at }), { message: /asynchronous/ })
  t.end()
})
