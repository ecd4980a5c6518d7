/**
 * `npm run test:mutation`: measures which share of a random sample of mutants the tests detect. Every run of a test is
 * saved, so the same command resumes an interrupted sample. docs/internals/test-suite.md describes the options.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { chooseGroup } from './groups.ts'
import { listFiles, safetyCode, type SampledMutant } from './sample.ts'
import { judge, score, type Verdict } from './verdicts.ts'
import { openWorkspace, type Run, runTest } from './workspace.ts'

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '200' },
    commits: { type: 'string' },
    tests: { type: 'string', default: '^(raft|storage|cluster-simulation|node)/' },
    only: { type: 'string' },
    minutes: { type: 'string', default: 'Infinity' },
    'repeat-timeouts': { type: 'boolean', default: false },
  },
})

function fail(message: string): never {
  console.error(message)
  process.exit(2)
}

function readNumber(name: 'count' | 'minutes'): number {
  const value = Number(options[name])
  return value >= 0 ? value : fail(`--${name} must be a non-negative number, but is "${options[name]}".`)
}

// The default action of a signal would skip the exit handler that stops the running test.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))

const deadlineMs = readNumber('minutes') * 60_000
/** The number of tests that a mutant must pass alone before it shares runs. The first tests detect most mutants. */
const testsAlone = 3
const paths = positionals.length > 0 ? positionals : safetyCode
/** Whether a test can reach the mutants. Long tests that start processes or bundle their own code are left out. */
const runsInProcess = (test: string): boolean =>
  !test.endsWith('.long') ||
  (!/cluster-simulation|mutants/.test(test) &&
    !/support\/(children|node-process|cluster-processes|commands)|\.fixture\./.test(
      readFileSync(`test/${test}.test.ts`, 'utf8'),
    ))
const tests = listFiles(['test'])
  .flatMap((file) => /^test\/(.*)\.test\.ts$/.exec(file)?.[1] ?? [])
  .filter(runsInProcess)
  .filter((test) => new RegExp(options.tests).test(test))
if (tests.length === 0) fail(`No test matches "${options.tests}".`)

const workspace = await openWorkspace({
  seed: options.seed,
  count: readNumber('count'),
  paths,
  commits: options.commits,
})
const mutants = workspace.mutants.filter(({ id }) => options.only?.split(',').includes(id) ?? true)
if (mutants.length === 0) fail('The selected code has no mutants.')

const runsPath = join(workspace.folder, 'runs.jsonl')
console.log(`The results are saved in ${runsPath}.`)
const saved = (readFileSync(runsPath, { encoding: 'utf8', flag: 'a+' }).match(/.+\n/g) ?? [])
  .map((line) => JSON.parse(line) as Run)
  .filter(({ outcome }) => !(options['repeat-timeouts'] && outcome === 'timeout'))
if (options['repeat-timeouts']) writeFileSync(runsPath, saved.map((run) => `${JSON.stringify(run)}\n`).join(''))
// A single selected mutant repeats the tests that it has passed in a group, where another mutant may have hidden it.
const runs = saved.filter((run) => tests.includes(run.test) && (mutants.length > 1 || run.mutants.length <= 1))

async function runAndSave(test: string, timeoutMs: number, group: readonly string[]): Promise<void> {
  const run = await runTest(workspace.folder, test, timeoutMs, group)
  runs.push(run)
  appendFileSync(runsPath, `${JSON.stringify(run)}\n`)
}

/** Runs each test without a mutant. Returns false if the time is up first. */
async function measureCoverage(): Promise<boolean> {
  for (const test of tests) {
    const attempts = (): Run[] => runs.filter((run) => run.test === test && run.mutants.length === 0)
    const hasPassed = (): boolean => attempts().some(({ outcome }) => outcome === 'passed')
    while (!hasPassed() && attempts().length < 2) {
      if (performance.now() > deadlineMs) return false
      await runAndSave(test, 600_000, [])
    }
    if (!hasPassed()) console.log(`${test} is not used, because it fails without a mutant.`)
  }
  return true
}

/** Tests a mutant until it is decided or has passed `maxTests`. It may share runs with the `companions`. */
async function testMutant(
  mutant: SampledMutant,
  maxTests: number,
  companions: readonly SampledMutant[],
): Promise<void> {
  let verdict = judge(mutant, runs)
  while (verdict.kind === 'undecided' && verdict.passedTests < maxTests && performance.now() < deadlineMs) {
    await runAndSave(verdict.test, verdict.timeoutMs, chooseGroup(mutant.id, verdict.test, companions, runs))
    verdict = judge(mutant, runs)
  }
  const isRepeatedLater = verdict.kind === 'undecided' && maxTests < Infinity
  if (!isRepeatedLater) printVerdict(mutant, verdict)
}

function printVerdict(mutant: SampledMutant, verdict: Verdict): void {
  const shorten = (code: string): string => code.replaceAll(/\s+/g, ' ').slice(0, 150)
  const detail =
    verdict.kind === 'detected' ? verdict.test : `${shorten(mutant.original)}  ->  ${shorten(mutant.replacement)}`
  console.log(`${mutant.id} ${verdict.kind} ${mutant.file}:${mutant.line}: ${detail}`)
}

if (await measureCoverage()) {
  for (const mutant of mutants) await testMutant(mutant, testsAlone, [])
  const undecided = mutants.filter((mutant) => judge(mutant, runs).kind === 'undecided')
  console.log(`Testing the remaining ${undecided.length} mutants in groups.`)
  for (const mutant of undecided) await testMutant(mutant, Infinity, undecided)
  const rows = [...paths, ''].flatMap((path) => {
    const verdicts = mutants.filter(({ file }) => file.startsWith(path)).map((mutant) => judge(mutant, runs))
    return verdicts.length === 0 ? [] : [[path || 'total', score(verdicts)] as const]
  })
  console.table(Object.fromEntries(rows))
} else console.log('The time was up while the coverage was measured. Repeat the command to continue.')
