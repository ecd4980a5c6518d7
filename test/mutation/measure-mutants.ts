/**
 * Measures which share of a random sample of mutants the tests detect. It works in a temporary copy of the project.
 * A first run records which tests reach which mutant. Each mutant then runs against those tests, the fastest first.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { usualEdits } from '../cluster-simulation/edits.ts'
import { findMutants, instrument, type Mutant } from './mutants.ts'

/** The code for replication, flushes, recovery and transactions. */
const mutatedCode =
  /^(lib\/node\/(replication|broker\/(replication|recovery|transactions)|coordinator\/transactions)|storage\/(journal|log|index|recovery|segments))\/.*\.ts$/
/** The tests of the fast tier that run this code in their own process. */
const usedTests = /^test\/(storage|cluster-simulation|node\/(replication|broker|coordinator))\/.*(?<!\.long)\.test\.ts$/

/**
 * Loaded before each test. With MUTANT it switches that mutant on; otherwise it records the mutants that are reached.
 */
const switchSource = `
const active = Number(process.env.MUTANT), reached = new Set()
globalThis.isMutant = active >= 0 ? (id) => id === active : (id) => !reached.add(id)
if (!(active >= 0)) process.on('exit', () => require('node:fs').appendFileSync('reached.txt', [...reached, ''].join(' ')))
`

interface Baseline {
  readonly test: string
  readonly durationMs: number
  readonly reached: ReadonlySet<number>
}

const { values: options } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '150' },
    only: { type: 'string' },
  },
})

const listFiles = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => `${folder}/${path}`)

/** Whether a mutant overlaps code that the cluster simulator finds by its exact text. Such code must not be mutated. */
function overlapsSimulatorEdit({ file, start, end }: Mutant, text: string): boolean {
  return usualEdits.some((edit) => {
    const position = edit.file === file ? text.indexOf(edit.find) : -1
    return position >= 0 && start <= position + edit.find.length && position <= end
  })
}

/**
 * Draws the sample. Mutants are ordered by a hash of their text, so that unrelated source changes leave most of the
 * sample unchanged.
 */
function drawSample(): Mutant[] {
  const files = [...listFiles('lib/node'), ...listFiles('storage')].filter((file) => mutatedCode.test(file))
  const all = files.flatMap((file) => {
    const text = readFileSync(file, 'utf8')
    const occurrences = new Map<string, number>()
    return findMutants(file, text)
      .filter((mutant) => !overlapsSimulatorEdit(mutant, text))
      .map((mutant) => {
        const key = [options.seed, file, mutant.original, mutant.replacement].join('\n')
        occurrences.set(key, (occurrences.get(key) ?? 0) + 1)
        return {
          mutant,
          hash: createHash('sha256')
            .update(`${key}${occurrences.get(key)}`)
            .digest('hex'),
        }
      })
  })
  console.log(`Drawing ${options.count} of ${all.length} mutants in ${files.length} files with seed ${options.seed}.`)
  const sorted = all.toSorted((a, b) => a.hash.localeCompare(b.hash))
  return sorted.slice(0, Number(options.count)).map(({ mutant }) => mutant)
}

function buildCopy(folder: string, mutants: readonly Mutant[]): void {
  for (const path of ['package.json', 'tsconfig.json', 'bin', 'lib', 'raft', 'storage', 'test'])
    cpSync(path, join(folder, path), { recursive: true })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  for (const file of new Set(mutants.map(({ file }) => file)))
    writeFileSync(join(folder, file), instrument(file, readFileSync(file, 'utf8'), mutants))
  writeFileSync(join(folder, 'switch.cjs'), switchSource)
  execFileSync(process.execPath, ['bin/build/tests.js'], { cwd: folder, stdio: 'inherit' })
}

function passes(folder: string, test: string, mutant: number, timeout: number): boolean {
  const program = test.replace(/^test/, 'dist-test').replace(/\.ts$/, '.js')
  const env = { ...process.env, MUTANT: String(mutant), TAP_BAIL: '1', TAP_TIMEOUT: '0' }
  const settings = { cwd: folder, env, timeout, stdio: 'ignore', killSignal: 'SIGKILL' } as const
  return spawnSync(process.execPath, ['--require', './switch.cjs', program], settings).status === 0
}

function runBaseline(folder: string, test: string): Baseline[] {
  const reachedPath = join(folder, 'reached.txt')
  writeFileSync(reachedPath, '')
  const startedAt = performance.now()
  if (!passes(folder, test, -1, 600_000)) {
    console.log(`Not used, because it fails without a mutant: ${test}`)
    return []
  }
  const reached = new Set(readFileSync(reachedPath, 'utf8').match(/\d+/g)?.map(Number))
  return [{ test, durationMs: performance.now() - startedAt, reached }]
}

function measure(folder: string): void {
  const mutants = drawSample()
  buildCopy(folder, mutants)
  const tests = listFiles('test').filter((file) => usedTests.test(file))
  console.log(`Running ${tests.length} test files without a mutant.`)
  const baselines = tests.flatMap((test) => runBaseline(folder, test)).toSorted((a, b) => a.durationMs - b.durationMs)
  const selected = [...mutants.entries()].filter(([id]) => options.only?.split(',').includes(String(id)) ?? true)
  let detected = 0
  for (const [id, { file, line, original, replacement }] of selected) {
    const reaching = baselines.filter(({ reached }) => reached.has(id))
    // A mutant that causes an endless loop counts as detected.
    const failed = reaching.find(
      ({ test, durationMs }) => !passes(folder, test, id, Math.ceil(60_000 + 5 * durationMs)),
    )
    if (failed !== undefined) detected++
    const result = failed === undefined ? `SURVIVED ${reaching.length} test files` : `detected by ${failed.test}`
    console.log(`${id} ${file}:${line}: ${result}`)
    if (failed === undefined) console.log(`    ${original}  ->  ${replacement}`.replaceAll(/\s*\n\s*/g, ' '))
  }
  console.log(`${detected} of ${selected.length} mutants were detected.`)
}

const copy = mkdtempSync(join(tmpdir(), 'samsa-mutation-'))
try {
  measure(copy)
} finally {
  rmSync(copy, { recursive: true, force: true })
}
