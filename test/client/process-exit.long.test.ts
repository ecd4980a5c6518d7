/** Tests that an application that does not close its clients still exits, and only after its work is done. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t from 'tap'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { Admin } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'

t.test('clients keep the process alive only while the application waits for them', async (t) => {
  const cluster = await createCluster({ topics: { t: { partitions: 1 } } })
  t.teardown(() => cluster.stop())
  // Write the scripts inside the package, so that they can import it by name.
  const folder = resolve('dist-test/client/process-end')
  await mkdir(folder, { recursive: true })
  t.teardown(() => rm(folder, { recursive: true }))
  let programs = 0
  const run = async (code: string, bootstrap = cluster.bootstrap) => {
    const file = join(folder, `${programs++}.mjs`)
    const head = `import { Admin, Consumer, Producer, text } from 'samsa'; const bootstrapServers = '${bootstrap}'`
    await writeFile(file, `${head}\n${code}`)
    return runChild(process.execPath, [file], { timeout: 30_000 })
  }
  const quiet = { code: 0, stderr: '' }

  const unreachable = `127.0.0.1:${await freePort()}`
  const unused = [
    'new Producer({ bootstrapServers })',
    'new Admin({ bootstrapServers })',
    `new Consumer({ bootstrapServers, groupId: 'unused', topics: ['t'] })`,
  ]
  await Promise.all(
    [cluster.bootstrap, unreachable].flatMap((bootstrap) =>
      unused.map(async (code) => assertMatch(t, await run(code, bootstrap), quiet, `${code} as the only line`)),
    ),
  )

  const many = `for (let at = 0; at < 1000; at++) await producer.enqueue('t', { value: String(at) })`
  assertMatch(
    t,
    await run(`const producer = new Producer({ bootstrapServers, lingerMs: 2000 }); ${many}`),
    quiet,
    'enqueue',
  )
  assertMatch(
    t,
    await run(`const producer = new Producer({ bootstrapServers }); await producer.send('t', { value: 'last' })`),
    quiet,
    'send',
  )
  const read = `
    const consumer = new Consumer({ bootstrapServers, groupId: 'g', topics: ['t'], autoOffsetReset: 'earliest', value: text })
    let count = 0
    for await (const { value } of consumer) if (++count === 1001) { console.log(value); break }`
  assertMatch(t, await run(read), { ...quiet, stdout: 'last\n' }, 'everything was sent, and a loop waits for all of it')
  const admin = new Admin({ bootstrapServers: cluster.bootstrap })
  t.teardown(() => admin.close())
  assertMatch(t, await admin.listGroupOffsets('g'), [{ nextOffset: 1000 }], 'what was processed is committed')
  assertMatch(t, await admin.describeGroup('g'), { members: [] }, 'the consumer has left the group')

  const late = `const producer = new Producer({ bootstrapServers, lingerMs: 60000 })
    await producer.enqueue('t', { value: 'x'.repeat(2000000) })`
  const failed = await run(late)
  t.equal(failed.code, 1, 'a record that cannot be stored fails the program')
  assertMatch(t, failed.stderr, /MESSAGE_TOO_LARGE/)
})
