/** Runs the commands in docs/develop/connectors.md and compares their output with the documented output. */
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { Producer } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { type Child, runChild, startChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { promptedSteps } from '../../support/pages.ts'
import { until } from '../../support/waiting.ts'
import { valuesOf } from './workers.ts'

t.test('the commands in docs/develop/connectors.md print the documented output', async (t) => {
  const [cluster, folder, port] = await Promise.all([createCluster(), temporaryFolder(), freePort()])
  const workers: Child[] = []
  t.teardown(async () => {
    for (const worker of workers) worker.process.kill('SIGTERM')
    await Promise.all(workers.map(({ ended }) => ended))
    await Promise.all([cluster.stop(), removeFolder(folder)])
  })
  const orders = ['{"id":1,"customer":{"name":"Ada"}}', 'no JSON', '{"id":2,"customer":{"name":"Bob"}}']
  const producer = new Producer({ bootstrapServers: cluster.bootstrap, allowAutoTopicCreation: true })
  await producer.send(
    'orders',
    orders.map((value) => ({ value })),
  )
  await producer.close()
  await appendFile(join(folder, 'access.log'), 'GET /\nGET /basket\n')

  await writeFile(join(folder, 'samsa'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 })
  const url = `http://127.0.0.1:${port}`
  const own = { SAMSA_BOOTSTRAP: cluster.bootstrap, SAMSA_CONNECT: url, NO_COLOR: '1' }
  const env = { ...process.env, PATH: `${folder}:${process.env['PATH'] ?? ''}`, ...own }
  const page = await readFile('docs/develop/connectors.md', 'utf8')
  const steps = promptedSteps(page)
  t.ok(steps.length >= 8, 'all examples are found')
  for (const { command, expected, file } of steps) {
    if (file !== undefined) {
      await writeFile(join(folder, file), expected)
      continue
    }
    const run = /^samsa connect run (.*) &$/.exec(command)?.[1]
    if (run !== undefined) {
      const worker = await startChild(join(folder, 'samsa'), ['connect', 'run', run, '--port', String(port)], {
        cwd: folder,
        env,
      })
      workers.push(worker)
      await until('the worker has started', () => worker.stdout().endsWith('\n'))
      t.equal(worker.stdout().replace(String(port), '8083'), expected, command)
      await until('its task has started', async () =>
        (await (await fetch(`${url}/connectors?expand=status`)).text()).includes('"tasks":[{"id":0,"state":"RUNNING"'),
      )
      await valuesOf(cluster.bootstrap, 'access-log', 2)
      continue
    }
    const { stdout } = await runChild('/bin/sh', ['-c', `(${command}) 2>&1`], { cwd: folder, env })
    t.equal(stdout, expected, command)
  }
})
