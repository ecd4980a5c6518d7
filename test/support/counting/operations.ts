/** Loads code that counts its operations (instrument.ts), for tests of an algorithm's cost. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { instrument } from './instrument.ts'

/** Returns the operations that counted code performs during `work`. */
export async function countOperations(work: () => unknown): Promise<number> {
  const before = globalThis.operationCounter[0]
  await work()
  const count = globalThis.operationCounter[0] - before
  if (count === 0) throw new Error('the work has not called any counted code')
  return Math.ceil(count)
}

/** Returns the exports of counted copies of these modules. The paths are relative to the project. */
export async function loadCounted(...paths: readonly string[]) {
  const contents = paths.map((path) => `export * from './${path}'`).join('\n')
  const { outputFiles } = await build({
    ...{ bundle: true, format: 'esm', platform: 'node', target: 'node20', packages: 'external', write: false },
    stdin: { contents, resolveDir: resolve() },
    // This package compiles and runs the patterns of users, so its work must count too.
    alias: { re2js: './node_modules/re2js' },
  })
  // The bundle must be inside the project directory, so that its imports of packages resolve.
  mkdirSync('dist-test', { recursive: true })
  const folder = mkdtempSync(resolve('dist-test/counted-'))
  writeFileSync(join(folder, 'counted.js'), instrument(outputFiles[0].text))
  return import(pathToFileURL(join(folder, 'counted.js')).href).finally(() => rmSync(folder, { recursive: true }))
}

/** Writes a counted copy of the build into `folder`, and returns its executable. */
export function copyCountedProgram(folder: string): string {
  const filter = (path: string) => !/\.map$|^dist.(compiled|package)/.test(path)
  for (const name of ['package.json', 'bin', 'dist']) cpSync(name, join(folder, name), { recursive: true, filter })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'), 'junction')
  for (const name of readdirSync('dist/bin').filter((file) => file.endsWith('.js') && file !== 'samsa.js'))
    writeFileSync(join(folder, 'dist/bin', name), instrument(readFileSync(join('dist/bin', name), 'utf8')))
  return join(folder, 'bin/samsa.cjs')
}
