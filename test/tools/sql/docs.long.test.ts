/** Runs the examples of persistent queries in docs/develop/sql.md. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Admin } from '../../../lib/client/api/admin.ts'
import { type Child, startChild, stdoutOf } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { runCommand } from '../../support/commands.ts'
import { checkExamples } from '../../support/examples.ts'
import { program } from '../../support/node-process.ts'
import { pageSection, promptedSteps } from '../../support/pages.ts'
import { until } from '../../support/waiting.ts'

t.test('the test of a query prints the documented output', async (t) => {
  const [, code = ''] = /```ts\n([^]*?)```/.exec(await readFile('docs/develop/sql.md', 'utf8')) ?? []
  await checkExamples(t, 'sql/examples', [{ title: 'sales', code }])
})

t.test('revenue per minute and unpaid orders survive a killed node', async (t) => {
  const cluster = await startCluster({ set: { 'default.replication.factor': '3', 'log.retention.ms': '-1' } })
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const options = { cwd: cluster.folder, env: { SAMSA_BOOTSTRAP: bootstrapServers } }
  let child: Child | undefined
  t.teardown(async () => {
    child?.process.kill('SIGKILL')
    await child?.ended
    await cluster.end()
  })
  await using admin = new Admin({ bootstrapServers })
  for (const topic of ['orders', 'payments']) await admin.createTopic(topic, { partitions: 1 })
  const untilPrinted = (args: readonly string[], expected: string) =>
    until(
      `${args.join(' ')} prints ${expected}`,
      async () => {
        if (child?.ending() !== undefined) throw new Error(child.stderr())
        await new Promise((resolve) => setTimeout(resolve, 1000))
        return (await runCommand(args, options)).stdout === expected
      },
      600_000,
    )
  const steps = promptedSteps(pageSection('docs/develop/sql.md', '## Persistent queries'))
  t.equal(steps.length, 9, 'all commands are found')
  for (const { command, expected, file } of steps) {
    const [, input = '', words = ''] = /^(?:echo '(.*)' \| )?samsa (.*?)(?: &)?$/.exec(command) ?? []
    const args = Array.from(words.matchAll(/"(.*?)"|\S+/g), ([word, quoted]) => quoted ?? word)
    if (file !== undefined) await writeFile(join(cluster.folder, file), expected)
    else if (args[0] === 'stream')
      child = await startChild(process.execPath, [program, ...args], {
        ...options,
        env: { ...process.env, ...options.env },
      })
    else if (args[0] === 'sql') await untilPrinted(args, expected)
    else if (args[0] === 'produce')
      stdoutOf(command, await runCommand([...args, '--timeout', '300'], { ...options, input }))
    else {
      await untilPrinted(['sql', 'select total from revenue'], '{"total":30}\n')
      const [partition] = (await admin.describeTopic('orders')).partitions
      await cluster.nodes.find(({ id }) => id === partition?.leader)?.kill()
    }
  }
  t.equal(cluster.nodes.filter(({ running }) => running).length, 2)
})
