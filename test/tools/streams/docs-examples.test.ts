/** Runs the code examples in docs/develop/streams.md. */
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { checkExamples } from '../../support/examples.ts'

t.test('the code examples in docs/develop/streams.md print the documented output', async (t) => {
  const page = await readFile('docs/develop/streams.md', 'utf8')
  const examples = [...page.matchAll(/```ts\n([^]*?)```/g)].map(([, code = '']) => {
    const [, title = ''] = /program\('(.*?)'/.exec(code) ?? []
    return { title, code }
  })
  t.ok(examples.length >= 5, 'all examples are found')
  await checkExamples(t, 'streams/examples', examples)
})
