/** Tests that `samsa produce` survives a laptop's sleep, which suspends the command and its cluster together. */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { program, removeFolder, samsa, startNodeProcess } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

/** Moves the monotonic clock an hour ahead when the process continues, as the clock of macOS does after sleep. */
const sleepForAnHour = `
  const now = performance.now.bind(performance)
  process.on('SIGCONT', () => { performance.now = () => now() + 3_600_000; console.error('awake') })`

t.test('a record that is in flight when the machine goes to sleep is acknowledged afterwards', async (t) => {
  const node = await startNodeProcess()
  t.teardown(() => node.kill().then(() => removeFolder(node.dataDir)))
  const bootstrap = ['--bootstrap', node.address]
  await samsa(['topic', 'create', 'orders', ...bootstrap])
  const stored = async () => (await samsa(['consume', 'orders', '--exit-at-end', ...bootstrap])).stdout
  const preload = `data:text/javascript,${encodeURIComponent(sleepForAnHour)}`
  const words = ['--import', preload, program, 'produce', 'orders', '--timeout', '120', ...bootstrap]
  const producer = await startChild(process.execPath, words)
  producer.process.stdin?.write('before\n')
  await until('the first record is stored', async () => (await stored()) === 'before\n')
  node.child.process.kill('SIGSTOP')
  producer.process.stdin?.write('in flight\n')
  await delay(500)
  producer.process.kill('SIGCONT')
  await until('the clock has jumped', () => producer.stderr().includes('awake'))
  producer.process.stdin?.end('after\n')
  await delay(500)
  node.child.process.kill('SIGCONT')
  assertMatch(t, { ...(await producer.ended), stderr: producer.stderr() }, { code: 0, stderr: /3 records to "orders"/ })
  t.equal(await stored(), 'before\nin flight\nafter\n')
})
