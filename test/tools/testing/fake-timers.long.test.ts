/** Tests that the built package works while a test fakes the timers and the date. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'

const load = `
  const { createCluster } = await import('samsa/testing')
  const { Consumer, Producer, text } = await import('samsa')`

/** Needs timers for elections, retries and the linger time, and prints whether the record has the real time. */
const useCluster = `
  const cluster = await createCluster({ nodes: 3, topics: { orders: {} } })
  await cluster.reset()
  await cluster.chaos('kill', 'leader:orders/0')
  const bootstrapServers = cluster.bootstrap
  const producer = new Producer({ bootstrapServers })
  await producer.send('orders', { value: 'coffee' })
  await producer.close()
  const consumer = new Consumer({ bootstrapServers, topics: ['orders'], autoOffsetReset: 'earliest', value: text })
  for await (const { value, timestamp } of consumer) {
    console.log(value, timestamp >= ${Date.now() - 60_000}, Date.now())
    break
  }
  await cluster.stop()
  process.exit()`

const mockTimers = `(await import('node:test')).mock.timers.enable({ now: 1000 })`

/** Jest and Vitest use this package for their fake timers. */
const fakeTimers = `(await import('@sinonjs/fake-timers')).install({ now: 1000, toNotFake: ['nextTick'] })`

const run = (...steps: string[]) =>
  runChild(process.execPath, ['--no-warnings', '--input-type=module', '-e', steps.join(';\n')], { timeout: 120_000 })

for (const [title, steps] of Object.entries({
  'the mock timers of node:test': [load, mockTimers],
  'the fake timers of Jest and Vitest': [load, fakeTimers],
  'fake timers that were installed before the import': [fakeTimers, load],
  'a replaced Date.now': ['Date.now = () => 1000', load],
}))
  t.test(`a cluster and the client ignore ${title}`, async (t) => {
    assertMatch(t, await run(...steps, useCluster), { code: 0, stdout: 'coffee true 1000\n' })
  })

t.test('createCluster() fails instead of hanging if node:test mocked the timers before the import', async (t) => {
  const stderr = /Import samsa\/testing before you call mock\.timers\.enable\(\)/
  assertMatch(t, await run(mockTimers, load, useCluster), { code: 1, stderr })
})
