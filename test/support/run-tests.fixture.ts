/**
 * Runs test files below dist-test/, each in a process of its own; bin/build-tests.js chooses them. The `tap` command
 * would load hooks into every process that a test starts, which then needs three times the CPU time.
 */
import { spawn } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload } from 'node:module'
import { availableParallelism } from 'node:os'
import { dirname, relative, resolve } from 'node:path'

const timeoutSeconds = 600
const results = 'dist-test/results.tap'
/** Tests of clusters wait about half of the time. */
const jobs = 2 * availableParallelism()
/** Long tests first, so that none runs alone at the end. */
const longFirst = [
  'cluster-simulation',
  'cli/pages',
  'integration/package',
  'tidy/lint',
  'simulation',
  'cli',
  'integration',
  'fuzz',
  'storage',
  'replication',
  'coordinator',
  'controller',
]

interface Counts {
  total: number
  pass: number
  fail: number
}

const counts: Counts = { total: 0, pass: 0, fail: 0 }
const failed: string[] = []

function longestFirst(files: readonly string[]): string[] {
  const rank = (file: string): number => {
    const at = longFirst.findIndex((start) => new RegExp(`/${start}[/.]`).test(`/${file}`))
    return at === -1 ? longFirst.length : at
  }
  return files.toSorted((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
}

/** Adds up the counts that a test file prints last, and says whether it passed. */
function addCounts(output: string, code: number | null): boolean {
  const last = /^# \{ total: (\d+)(?:, pass: (\d+))?(?:, fail: (\d+))?/m.exec(output)
  const isComplete = /^1\.\.\d+/m.test(output)
  const fail = Number(last?.[3] ?? 0)
  const isOk = code === 0 && isComplete && fail === 0
  counts.total += Number(last?.[1] ?? 0)
  counts.pass += Number(last?.[2] ?? 0)
  counts.fail += isOk ? 0 : Math.max(1, fail)
  return isOk
}

/**
 * Places in dist-test/ become those in the sources. Node.js could do it, but then reads all source maps in each process
 * and looks at them for every error, which costs some tests a fifth of their CPU time.
 */
function withSources(output: string): string {
  return output.replaceAll(/(dist-test\/[\w/.-]+\.js):(\d+):(\d+)/g, (place, file: string, line, column) => {
    if (!existsSync(`${file}.map`)) return place
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload)
    const found = map.findEntry(Number(line) - 1, Number(column) - 1)
    if (!('originalSource' in found)) return place
    const source = relative('', resolve(dirname(file), found.originalSource))
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`
  })
}

/** The failed assertions with their details, without the list of passed ones. */
function failures(output: string): string {
  const found = output.match(/^( *)not ok .*\n(?:\1 +---\n[^]*?\n\1 +\.\.\.\n)?/gm) ?? []
  return withSources(found.length > 0 ? found.join('') : output.slice(-10_000))
}

function repeatCommand(file: string, output: string): string {
  // A test that runs on a seed prints the command with the seed.
  const seeded = /^ *# (\w+=\S+ .*dist-test\/.*)$/m.exec(output)?.[1]
  return seeded ?? `TAP_TIMEOUT=${timeoutSeconds} node --enable-source-maps dist-test/${file}`
}

/**
 * Node.js parses these certificates at every start, which takes it longer than all else. Only npm needs them, in the
 * test of the package.
 */
const { NODE_EXTRA_CA_CERTS: certificates, ...environment } = process.env
const env = { ...environment, TAP_TIMEOUT: String(timeoutSeconds), NPM_CA_CERTS: certificates }

async function runFile(file: string): Promise<void> {
  const begun = performance.now()
  const child = spawn(process.execPath, [`dist-test/${file}`], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env,
  })
  const chunks: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk))
  // tap's own timeout cannot end a process that is in an endless loop.
  const timer = setTimeout(() => child.kill('SIGKILL'), (timeoutSeconds + 10) * 1000)
  child.stdout.on('data', () => timer.refresh())
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve))
  clearTimeout(timer)
  const output = Buffer.concat(chunks).toString('utf8')
  const isOk = addCounts(output, code)
  const seconds = ((performance.now() - begun) / 1000).toFixed(1)
  const result = `${isOk ? 'ok' : 'not ok'} - dist-test/${file} # ${seconds} s`
  appendFileSync(results, `# Subtest: ${file}\n${output.replace(/^(?=.)/gm, '    ')}${result}\n\n`)
  process.stdout.write(`${result}\n`)
  if (isOk) return
  const command = repeatCommand(file, output)
  process.stdout.write(`${failures(output)}Repeat it with: ${command}\n\n`)
  failed.push(`Failed: ${file}\n  Repeat it with: ${command}\n`)
}

writeFileSync(results, 'TAP version 14\n')
const files = longestFirst(process.argv.slice(2))
const pending = [...files]
async function runPending(): Promise<void> {
  for (let file = pending.shift(); file !== undefined; file = pending.shift()) await runFile(file)
}
await Promise.all(Array.from({ length: jobs }, runPending))

const summary = `1..${files.length}\n# { total: ${counts.total}, pass: ${counts.pass}, fail: ${counts.fail} }\n`
appendFileSync(results, summary)
process.stdout.write(`\n${failed.join('')}${files.length} files: ${counts.pass} passed, ${counts.fail} failed\n`)
process.exitCode = failed.length > 0 || files.length === 0 ? 1 : 0
