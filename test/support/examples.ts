/**
 * Type-checks the examples in the documentation, and runs them sequentially in a program that imports the built
 * package. Each example must print the output that its comments show.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { transform } from 'esbuild'
import type { Test } from 'tap'
import { runChild } from './children.ts'

const separator = '-- next example --'

/** A code example. The title identifies it in failure messages. */
export interface Example {
  readonly title: string
  readonly code: string
}

/** Checks the examples in the folder `name` below dist-test, from where they can import the enclosing package. */
export async function checkExamples(t: Test, name: string, examples: readonly Example[]): Promise<void> {
  const folder = resolve('dist-test', name)
  await mkdir(folder, { recursive: true })
  t.teardown(() => rm(folder, { recursive: true }))
  for (const [index, { code }] of examples.entries()) {
    await writeFile(join(folder, `${index}.mts`), code)
    await writeFile(join(folder, `${index}.mjs`), (await transform(code, { loader: 'ts', target: 'node20' })).code)
  }
  const program = examples.map((_, index) => `await import('./${index}.mjs'); console.log('${separator}')`).join('\n')
  await writeFile(join(folder, 'all.mjs'), program)

  const checking = runChild(
    process.execPath,
    [
      resolve('node_modules/typescript-7/bin/tsc'),
      ...['--ignoreConfig', '--noEmit', '--strict', '--target', 'esnext', '--module', 'nodenext', '--types', 'node'],
      ...examples.map((_, index) => join(folder, `${index}.mts`)),
    ],
    {},
  )
  const { code, stdout, stderr } = await runChild(process.execPath, [join(folder, 'all.mjs')], {})
  t.equal(code, 0, `they end\n${stdout}${stderr}`)
  const printed = stdout.split(`${separator}\n`)
  for (const [index, { title, code: text }] of examples.entries()) {
    const expected = [...text.matchAll(/console\.log\(.*\) \/\/ (.*)$/gm)].map(([, line = '']) => `${line}\n`)
    t.equal(printed[index], expected.join(''), title)
  }
  const checked = await checking
  t.equal(checked.code, 0, `their types fit\n${checked.stdout}`)
}
