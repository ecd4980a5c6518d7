/** Runs the first program and the recipes in docs/develop/node-client.md against a cluster. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t from 'tap'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { startChild } from '../support/children.ts'
import { checkExamples } from '../support/examples.ts'
import { pageSection } from '../support/pages.ts'
import { until } from '../support/waiting.ts'

t.test('the recipes in docs/develop/node-client.md print the documented output', async (t) => {
  const page = await readFile('docs/develop/node-client.md', 'utf8')
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  const recipes = [...(page.split('\n## Recipes\n')[1] ?? '').matchAll(/### (.*)\n[^]*?```ts\n([^]*?)```/g)].map(
    ([, title = '', code = '']) => ({ title, code: code.replaceAll('localhost:9092', cluster.bootstrap) }),
  )
  t.equal(recipes.length, 8, 'all are found')
  await checkExamples(t, 'client/recipes', recipes)
})

t.test('the first program runs twice in a row on a new cluster', async (t) => {
  const [, code = ''] = /```js\n([^]*?)```/.exec(pageSection('docs/develop/node-client.md', '## First program')) ?? []
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  // Write the script inside the package, so that it can import the package by name.
  const folder = resolve('dist-test/client/readme')
  await mkdir(folder, { recursive: true })
  t.teardown(() => rm(folder, { recursive: true }))
  const file = join(folder, 'greet.mjs')
  await writeFile(file, code.replaceAll('localhost:9092', cluster.bootstrap))
  const greeting = 'hello from Node.js\n'
  for (const expected of [greeting, greeting.repeat(2)]) {
    const program = await startChild(process.execPath, [file])
    await until('greetings', () => program.stdout().length >= expected.length || program.ending() !== undefined)
    t.equal(program.stdout() + program.stderr(), expected)
    program.process.kill('SIGINT')
    await program.ended
  }
})
