/** A copy of the project in which the sampled mutants are compiled once, and switched on by an environment variable. */
import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { instrument } from './mutants.ts'
import { drawSample, listFiles, type SampledMutant, type Selection } from './sample.ts'

export interface Workspace {
  readonly folder: string
  readonly mutants: readonly SampledMutant[]
}

/** One run of a test file. */
export interface Run {
  readonly test: string
  /** The ids of the active mutants. A run without any measures the coverage. */
  readonly mutants: readonly string[]
  readonly outcome: 'passed' | 'failed' | 'timeout'
  readonly durationMs: number
  /** The ids of the mutants that a coverage run reached. */
  readonly reached: readonly string[]
}

/** Loaded into each process of a test. It switches on the MUTANTS, or else records the reached mutants. */
const switchSource = `
const active = new Set(process.env.MUTANTS?.match(/\\w+/g)), { appendFileSync } = require('node:fs'), reached = new Set()
globalThis.isMutant = active.size > 0 ? (id) => active.has(id) : (id) => {
  if (!reached.has(id) && reached.add(id)) appendFileSync(__dirname + '/reached.txt', id + ' ')
  return false
}`

function build(folder: string, files: readonly string[], mutants: readonly SampledMutant[]): void {
  rmSync(folder, { recursive: true, force: true })
  for (const file of files) cpSync(file, join(folder, file))
  for (const name of ['node_modules', 'dist']) symlinkSync(resolve(name), join(folder, name), 'junction')
  for (const file of new Set(mutants.map(({ file }) => file))) {
    const ofFile = mutants.filter((mutant) => mutant.file === file)
    writeFileSync(join(folder, file), instrument(readFileSync(file, 'utf8'), ofFile))
  }
  // The hand-written bugs find their places by exact text, which a switch may have changed.
  writeFileSync(join(folder, 'test/cluster-simulation/mutants.ts'), 'export const mutants = []\n')
  writeFileSync(join(folder, 'switch.cjs'), switchSource)
  execFileSync(process.execPath, ['bin/build/tests.js'], { cwd: folder, stdio: 'inherit' })
}

/** Builds the workspace, or reuses the workspace of an earlier call with the same selection, sources and tests. */
export async function openWorkspace(selection: Selection): Promise<Workspace> {
  const files = listFiles(['.']).filter((file) => !/^(test\/mutation\/|node_modules$|dist$)/.test(file))
  const hash = createHash('sha256').update(JSON.stringify(selection))
  for (const file of files) if (!file.endsWith('.md')) hash.update(file).update(readFileSync(file))
  const folder = join(tmpdir(), `samsa-mutation-${hash.digest('hex').slice(0, 10)}`)
  const samplePath = join(folder, 'sample.json')
  if (!existsSync(samplePath)) {
    const mutants = await drawSample(selection)
    build(folder, files, mutants)
    writeFileSync(samplePath, JSON.stringify(mutants))
  }
  return { folder, mutants: JSON.parse(readFileSync(samplePath, 'utf8')) as SampledMutant[] }
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** Runs a test file up to its first failure. No process or temporary file of the test outlives the run. */
export async function runTest(
  folder: string,
  test: string,
  timeoutMs: number,
  mutants: readonly string[],
): Promise<Run> {
  const reachedPath = join(folder, 'reached.txt')
  writeFileSync(reachedPath, '')
  const temporary = mkdtempSync(join(tmpdir(), 'samsa-'))
  const env = {
    ...process.env,
    MUTANTS: mutants.join(),
    NODE_EXTRA_CA_CERTS: undefined,
    NODE_OPTIONS: `--max-old-space-size=1024 --require ${JSON.stringify(join(folder, 'switch.cjs'))}`,
    SAMSA_POISON_BUFFERS: '1',
    TAP_BAIL: '1',
    TAP_TIMEOUT: '0',
    TMPDIR: temporary,
  }
  const startedAt = performance.now()
  const child = spawn(process.execPath, [`dist-test/${test}.test.js`], {
    cwd: folder,
    env,
    stdio: 'ignore',
    detached: true,
    timeout: Math.ceil(timeoutMs),
    killSignal: 'SIGKILL',
  })
  const cleanUp = (): void => {
    killGroup(child.pid)
    rmSync(temporary, { recursive: true, force: true, maxRetries: 3 })
  }
  process.once('exit', cleanUp)
  await once(child, 'exit')
  process.off('exit', cleanUp)
  cleanUp()
  const failure = child.killed ? 'timeout' : 'failed'
  return {
    test,
    mutants,
    outcome: child.exitCode === 0 ? 'passed' : failure,
    durationMs: Math.round(performance.now() - startedAt),
    reached: readFileSync(reachedPath, 'utf8').match(/\w+/g) ?? [],
  }
}
