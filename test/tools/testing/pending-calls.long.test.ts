/** Tests that every pending call of a test cluster keeps the process alive, although all of its nodes are down. */
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { runChild } from '../../support/children.ts'

/** The code of each call. `kill` ends all nodes, and `restartSoon` starts them without keeping the process alive. */
const calls: Readonly<Record<string, string>> = {
  chaos: `await cluster.chaos('kill', 'all', { for: '300ms' })`,
  advance: `await kill(); for (let day = 0; day < 50; day++) await cluster.advance('1d')`,
  at: `const trigger = await cluster.at('before-produce:drop'); await kill(); soon(() => trigger.cancel()); await trigger.done`,
  check: `await kill(); restartSoon(); await cluster.check(() => cluster.chaos('kill', 'all', { for: '300ms' })).catch(() => {})`,
  clientFault: `await kill(); restartSoon(); await cluster.clientFault('refuse', { node: 'coordinator:g' }).catch(() => {})`,
  verify: `await cluster.verify({ in: 'a', out: 'b' }, async () => { await kill(); await new Promise(soon); throw new Error('no worker') }).catch(() => {})`,
  reset: 'await kill(); await cluster.reset()',
  save: 'await kill(); await cluster.save()',
  stop: 'await kill(); await cluster.stop()',
}

/** Runs a program that must reach its last line, and must then exit on its own. */
function outputOf(code: string) {
  const program = `
    import { createCluster } from 'samsa/testing'
    const cluster = await createCluster()
    const kill = () => cluster.chaos('kill')
    const soon = (work) => setTimeout(work, 1000).unref()
    const restartSoon = () => soon(() => cluster.chaos('start'))
    ${code}
    await cluster.stop()
    console.log('finished')`
  return runChild(process.execPath, ['--input-type=module', '-e', program], { timeout: 120_000 })
}

const finished = { code: 0, signal: null, stdout: 'finished\n', stderr: '' }

t.test('the table has every asynchronous method', async (t) => {
  await using cluster = await createCluster()
  const methods = Object.keys(cluster).filter((name) => typeof cluster[name] === 'function' && name !== 'fail')
  t.strictSame(Object.keys(calls).sort(), methods.sort())
})

for (const [name, code] of Object.entries(calls))
  t.test(`the process waits for ${name}()`, async (t) => t.strictSame(await outputOf(code), finished))

for (const ending of ['stop', 'reset'])
  t.test(`${ending}() ends the wait of a fault, which then leaves the nodes alone`, async (t) => {
    const code = `
      const outage = cluster.chaos('kill', 'all', { for: '1h' })
      await new Promise((resolve) => setTimeout(resolve, 300))
      await cluster.${ending}()
      await outage`
    t.strictSame(await outputOf(code), finished)
  })
