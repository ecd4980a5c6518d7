import t from 'tap'
import { watchId } from '../../lib/client/schemas/id-watch.ts'
import { RegistryClient } from '../../lib/client/schemas/registry-client.ts'
import { assertThrows } from '../support/assertions.ts'
import { SimulatedClock } from '../support/clock.ts'

t.test('an id is usable until the registry names another schema for it', async (t) => {
  const clock = new SimulatedClock()
  const withSchema = (schema) => ({ status: 200, body: JSON.stringify({ schema }) })
  let response = withSchema('"int"')
  const use = await watchId(new RegistryClient(async () => response), 1, 's', clock)
  for (response of [
    withSchema('"int"'),
    { status: 503, body: '' },
    { status: 404, body: '{}' },
    withSchema('"long"'),
  ]) {
    await clock.pass(10_000)
    t.doesNotThrow(use)
    await clock.pass(1)
  }
  assertThrows(t, use, { name: 'SchemaError', message: /id 1 of subject "s" now names another schema/ })
})
