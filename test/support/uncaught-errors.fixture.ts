/** A test file whose second test causes an uncaught error of the kind, and at the time, that its arguments name. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'

const [kind, time] = process.argv.slice(2)

function causeError(): void {
  if (kind === 'rejection') void Promise.reject(new Error('planted error'))
  else throw new Error('planted error')
}

t.test('first', async (t) => t.equal(await turn(1), 1))

t.test('second', async (t) => {
  t.teardown(() => console.error('torn down'))
  t.equal(await turn(2), 2)
  if (time === 'during') await new Promise(() => setImmediate(causeError))
  else process.once('beforeExit', () => setImmediate(causeError))
})
