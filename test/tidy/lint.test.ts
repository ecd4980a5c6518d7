/** Runs the commands of `npm run lint` concurrently. Running them alongside the other tests saves time overall. */
import { readFileSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import t from 'tap'
import { runChild } from '../support/children.ts'

const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly scripts: { readonly lint: string } }
const env = { ...process.env, PATH: [resolve('node_modules/.bin'), process.env['PATH']].join(delimiter) }

t.test('every lint command passes', async (t) => {
  await Promise.all(
    scripts.lint.split(' && ').map(async (command) => {
      const { code, stdout, stderr } = await runChild(command, [], { env, shell: true })
      t.equal(code, 0, command, { output: stdout + stderr })
    }),
  )
})
