/**
 * Runs test files from dist-test/ in separate processes. The `tap` command is not used because it loads hooks
 * into every process that a test starts, which triples the CPU time of that process.
 */
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload } from 'node:module'
import { availableParallelism } from 'node:os'
import { dirname, relative, resolve } from 'node:path'
import { extractFailures, failedTopLevelTests, summarize, type TapSummary } from './tap-output.ts'
import { pauseRepeatedly } from './disturbances.ts'
import { startChild } from '../children.ts'
import { lowerPriority } from './priority.ts'
import { takeViolations } from './violations.ts'

/** One process that runs a test file, or several. */
export interface TestRun {
  /** The path below test/, without `.test.ts`, or the folder of `files`. */
  readonly name: string
  /** The names of the files that share the process. */
  readonly files?: readonly string[]
  /** Whether the process is paused at random times. */
  readonly isPaused?: boolean
  /** Whether the process gets only the CPU time that other tests leave. */
  readonly isBackground?: boolean
  /** Replaces the fixed seed and multiplies the round counts; see seed.ts. */
  readonly variation?: { readonly seed: number; readonly factor: number }
}

/** A finished run. */
export interface TestResult extends TestRun, TapSummary {
  readonly seconds: number
  /** The files that have failed, or the name of the run if the output does not identify them. */
  readonly failedFiles: readonly string[]
}

/** Only ends a run that hangs, so it is several times the longest run on a busy machine. */
const timeoutSeconds = 1200
/** A background run may get almost no CPU time until all other tests have ended. */
const backgroundTimeoutSeconds = 4800
/** Simulations create many short-lived objects, and helper threads for their collection only add CPU time. */
const backgroundFlags = ['--min-semi-space-size=64', '--max-semi-space-size=64', '--single-threaded-gc']
const resultsPath = 'dist-test/results.tap'
let runCount = 0

/** Whether a run belongs to the long tier. */
export const isLong = ({ name }: TestRun): boolean => name.endsWith('.long')

/**
 * Returns how many files may run concurrently. That is more than the cores, because tests of clusters spend about
 * half of their time waiting. Long tests get a lower limit, because many of them start several processes.
 * Simulations never wait.
 */
const jobsWith = (run: TestRun): number =>
  Math.min(12, Math.ceil((run.isBackground ? 1 : isLong(run) ? 1.5 : 2) * availableParallelism()))

/**
 * Whether a test must run alone in its queue. The mixed workload is a constant load that can need most of two
 * cores, so its cluster might never catch up next to another test.
 */
export const isExclusive = ({ name }: TestRun): boolean => name === 'tools/cli/chaos/mixed.long'

/** Node.js parses these certificates at every start, which is slow. Only package managers need them; see packed.ts. */
const { NODE_EXTRA_CA_CERTS: certificates, ...environment } = process.env

/**
 * Translates locations in dist-test/ to locations in the sources. `--enable-source-maps` would do the same, but costs
 * some tests a fifth of their CPU time.
 */
function applySourceMaps(output: string): string {
  return output.replaceAll(/(dist-test\/[\w/.-]+\.js):(\d+):(\d+)/g, (location, file: string, line, column) => {
    if (!existsSync(`${file}.map`)) return location
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload)
    const entry = map.findEntry(Number(line) - 1, Number(column) - 1)
    if (!('originalSource' in entry)) return location
    const source = relative('', resolve(dirname(file), entry.originalSource))
    return `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
  })
}

function repeatCommand({ name, files, variation, isPaused }: TestRun): string {
  const variables = variation === undefined ? '' : `SEED=${variation.seed} ROUNDS_FACTOR=${variation.factor} `
  return `${variables}npm run ${isPaused ? 'test:stress' : 'unit'} ${files ? '-- --tier quick ' : ''}${name}`
}

async function execute({
  name,
  files,
  variation,
  isPaused,
  isBackground = false,
}: TestRun): Promise<{ output: string; exitCode: number | null }> {
  const limitSeconds =
    (isBackground ? backgroundTimeoutSeconds : timeoutSeconds) *
    Math.max(1, variation?.factor ?? Number(process.env['ROUNDS_FACTOR'] ?? 1))
  const args = files ? ['dist-test/support/runner/shared-process.fixture.js', ...files] : [`dist-test/${name}.test.js`]
  const runId = `${process.pid}-${runCount++}`
  const violationsPath = resolve(`dist-test/violations-${runId}`)
  const profilesPath = resolve(`dist-test/profiles-${runId}.json`)
  const { process: child, ended } = await startChild(
    process.execPath,
    [...(isBackground ? backgroundFlags : []), ...args],
    {
      // Linux shares the CPU between sessions first. In a common session, all runs together would get the share of one
      // detached node, and a run with many busy threads would starve the others.
      detached: process.platform === 'linux',
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...environment,
        SAMSA_POISON_BUFFERS: '1',
        SAMSA_VIOLATIONS_FILE: violationsPath,
        // No test may reach a cluster in the developer's own profiles, or in the profiles of another run.
        SAMSA_PROFILE: undefined,
        SAMSA_PROFILES_FILE: profilesPath,
        ...(variation && { SEED: String(variation.seed), ROUNDS_FACTOR: String(variation.factor) }),
        TAP_TIMEOUT: String(limitSeconds),
        NPM_CA_CERTS: certificates,
      },
    },
  )
  if (isBackground) lowerPriority(child.pid)
  if (isPaused) void pauseRepeatedly(child)
  const chunks: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk))
  // tap's own timeout cannot stop a process that is in an endless loop.
  const timer = setTimeout(() => child.kill('SIGKILL'), (limitSeconds + 10) * 1000)
  child.stdout.on('data', () => timer.refresh())
  const { code } = await ended
  clearTimeout(timer)
  rmSync(profilesPath, { force: true })
  const violations = takeViolations(violationsPath).map((text) => `not ok 0 - ${text.replaceAll(/\s+/g, ' ')}\n`)
  return {
    output: Buffer.concat(chunks).toString('utf8') + violations.join(''),
    exitCode: violations.length > 0 ? 1 : code,
  }
}

async function runAndReport(run: TestRun): Promise<TestResult> {
  const startedAt = performance.now()
  const { output, exitCode } = await execute(run)
  const summary = summarize(output, exitCode)
  const seconds = (performance.now() - startedAt) / 1000
  const count = run.files === undefined ? '' : ` (${run.files.length} files)`
  const seed = run.variation === undefined ? '' : ` (seed ${run.variation.seed})`
  const line = `${summary.failed === 0 ? 'ok' : 'not ok'} - ${run.name}${count}${seed} # ${seconds.toFixed(1)} s\n`
  // A soak run may last for days, so the output of its successful runs is not kept.
  if (summary.failed > 0 || run.variation === undefined)
    appendFileSync(resultsPath, `# Subtest: ${run.name}\n${output.replace(/^(?=.)/gm, '    ')}${line}\n`)
  process.stdout.write(line)
  if (summary.failed > 0) process.stdout.write(`${applySourceMaps(extractFailures(output))}\n`)
  const named = failedTopLevelTests(output).filter((title) => run.files?.includes(title))
  const failedFiles = summary.failed > 0 && named.length === 0 ? [run.name] : named
  return { ...run, ...summary, seconds, failedFiles }
}

/** Prints every skip and every failed file. `.ci/run` reads the lines about skips and the last line. */
function printSummary(results: readonly TestResult[]): void {
  const skips = results.flatMap(({ name, skips }) =>
    skips.map(({ title, reason }) => `Skipped: ${name}: ${title} # ${reason}\n`),
  )
  const failures = results
    .filter(({ failed }) => failed > 0)
    .map(
      (run) =>
        `Failed: ${run.failedFiles.join(' ')}\n  ${run.firstFailure ?? 'no assertion failed'}\n  Repeat it with: ${repeatCommand(run)}\n`,
    )
  const sum = (key: 'cases' | 'passed' | 'failed'): number => results.reduce((total, result) => total + result[key], 0)
  const cases = `${sum('cases')} test cases with ${sum('passed') + sum('failed')} assertions\n`
  const counts = `${results.flatMap(({ name, files }) => files ?? name).length} files: ${sum('passed')} passed, ${sum('failed')} failed, ${skips.length} skipped\n`
  process.stdout.write(`\n${[...new Set(skips), ...failures, cases, counts].join('')}`)
}

async function runQueue(runs: Iterable<TestRun>, onResult: (result: TestResult) => void): Promise<void> {
  const running = new Set<Promise<void>>()
  for (const run of runs) {
    if (isExclusive(run)) await Promise.all(running)
    const job = runAndReport(run).then((result) => {
      running.delete(job)
      onResult(result)
    })
    running.add(job)
    if (isExclusive(run)) await job
    while (running.size >= jobsWith(run)) await Promise.race(running)
  }
  await Promise.all(running)
}

/** Executes independent queues of runs, prints a summary, and sets the exit code of this process. */
export async function runTests(
  queues: readonly Iterable<TestRun>[],
  onFailure?: (run: TestRun) => void,
): Promise<TestResult[]> {
  writeFileSync(resultsPath, 'TAP version 14\n')
  const results: TestResult[] = []
  const onResult = (result: TestResult): void => {
    results.push(result)
    if (result.failed > 0) onFailure?.(result)
  }
  await Promise.all(queues.map((runs) => runQueue(runs, onResult)))
  appendFileSync(resultsPath, `1..${results.length}\n`)
  printSummary(results)
  process.exitCode = results.length > 0 && results.every(({ failed }) => failed === 0) ? 0 : 1
  return results
}
