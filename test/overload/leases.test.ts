/** turns.long.test.ts needs a long session on a slow machine. This test keeps the default, on a simulated clock. */
import t from 'tap'
import { silentLogger } from '../../lib/node/start/process/logger.ts'
import { turns } from '../node/broker/fixture.ts'
import { createTopic, testNode } from '../node/server/node.ts'
import { SimulatedClock } from '../support/clock.ts'
import { until } from '../support/waiting.ts'

t.test('a broker keeps its lease while one metadata entry takes many sessions to apply', async (t) => {
  const clock = new SimulatedClock()
  const pace = setInterval(() => clock.advance(10), 10)
  t.teardown(() => clearInterval(pace))
  const warnings = []
  const logger = { ...silentLogger, child: () => logger, warn: (_, message) => warnings.push(message) }
  const node = await testNode(t, {}, { clock, logger })
  let finishEntry
  const unsubscribe = node.quorum.subscribe(() => new Promise((resolve) => (finishEntry = resolve)))
  const creating = createTopic(await node.wire(), 'large')
  await until('the entry is being applied', () => finishEntry)
  warnings.length = 0
  for (let elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 50) {
    clock.advance(50)
    await turns(2)
  }
  t.strictSame(warnings, [])
  unsubscribe()
  finishEntry()
  await creating
})
