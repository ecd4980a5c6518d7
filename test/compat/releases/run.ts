/** Compares this build with released commits, or with Kafka, as applications see them during faults. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { installKafka } from '../../bench/apache-kafka.ts'
import { Hosts } from '../../bench/partial-faults/hosts.ts'
import { installLibraries } from './library.ts'
import { schedules } from './schedules.ts'
import { describeOutcome, type Outcome, type Results, summarize } from './table.ts'
import { playTrial, type Trial } from './trial.ts'
import { compareReports } from './compare-reports.ts'
import { comparePipelines } from './compare-pipelines.ts'
import { compareScripts } from './compare-scripts.ts'

const usage = `Usage: npm run test:releases -- COMMIT|FOLDER|kafka ... [--rounds 3] [--seed 1] [--only REGEX] [--together]

Each cell has the errors and the longest call of a round, as ranges over the rounds. Regressions are bold.
The exit code is 1 if this build has one. With --together, the builds run at the same time instead of in turn.
--out FOLDER receives every call and the nodes' logs.
It needs Linux, root, iproute2, nftables, e2fsprogs, loop devices, a JDK, Maven and Python.
--scripts compares the exit codes and values of command-line scripts instead, and needs none of these.
--table compares the output of every administrative command under every condition that --only matches, likewise.
--pipelines upgrades 20 pipelines of capture, queries and sinks in each round, and needs only PostgreSQL.

Schedules: ${Object.keys(schedules).join('; ')}`

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    together: { type: 'boolean', default: false },
    out: { type: 'string', default: 'node_modules/.cache/comparison' },
    scripts: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
    pipelines: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
    trial: { type: 'string' },
  },
})
const ownName = 'this build'

/** Returns the program of a build. A commit is built once, in the cache. */
async function buildOf(name: string): Promise<Trial['build']> {
  if (name === 'kafka') return { program: '', kafkaLibs: await installKafka() }
  const program = resolve(name === ownName ? '.' : name, 'bin/samsa.cjs')
  if (existsSync(program)) return { program }
  const commit = execFileSync('git', ['rev-parse', '--verify', `${name}^{commit}`], { encoding: 'utf8' }).trim()
  const cwd = resolve('node_modules/.cache', `samsa-${commit}`)
  if (!existsSync(join(cwd, 'complete'))) {
    console.error(`Building ${name} in ${cwd}.`)
    rmSync(cwd, { recursive: true, force: true })
    execFileSync('git', ['clone', '--quiet', '--no-checkout', '.', cwd])
    execFileSync('git', ['checkout', '--quiet', commit], { cwd })
    execFileSync('npm', ['ci'], { cwd })
    execFileSync('npm', ['run', 'build'], { cwd })
    writeFileSync(join(cwd, 'complete'), '')
  }
  return { program: join(cwd, 'bin/samsa.cjs') }
}

/** Runs each trial in a process with its own hosts. The faults of all trials begin at the same time. */
async function runTrials(trials: readonly Trial[]): Promise<Outcome[]> {
  const runs = trials.map((trial) => {
    const hosts = new Hosts(trial.namespaces)
    hosts.create()
    const words = hosts.on('clients', process.execPath, process.argv[1], '--trial', JSON.stringify(trial))
    const child = spawn('ip', words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    const ended = once(child, 'close').then(() => hosts.remove())
    const failed = () => ended.then(() => Promise.reject(new Error(`A trial has failed. See ${trial.logFile}.`)))
    return { child, ended, next: async () => (await Promise.race([once(child, 'message'), failed()]))[0] }
  })
  try {
    await Promise.all(runs.map(({ next }) => next()))
    for (const { child } of runs) child.send('start')
    return await Promise.all(runs.map(({ next }) => next()))
  } finally {
    for (const { child } of runs) child.kill()
    await Promise.all(runs.map(({ ended }) => ended))
  }
}

async function compare(selected: readonly string[]): Promise<void> {
  const libraries = await installLibraries()
  const builds = []
  for (const name of [ownName, ...positionals]) builds.push({ name, index: builds.length, build: await buildOf(name) })
  mkdirSync(options.out, { recursive: true })
  const results: Results = {}
  for (let round = 0; round < Number(options.rounds); round++)
    for (const schedule of selected) {
      const seed = Number(options.seed) + round
      const ordered = round % 2 === 0 ? builds : builds.toReversed()
      for (const group of options.together ? [ordered] : ordered.map((build) => [build])) {
        const trials = group.map(({ build, index }) => {
          const logFile = join(options.out, `${schedule.replace(/\W+/g, '-')}-seed-${seed}-build-${index}.log`)
          return { namespaces: `samsa-${process.pid}-${index}`, build, libraries, schedule, seed, logFile }
        })
        for (const [at, outcome] of (await runTrials(trials)).entries()) {
          const { name } = group[at]
          ;((results[schedule] ??= {})[name] ??= []).push(outcome)
          const events =
            name === 'kafka' ? '' : `${outcome.fencings} fencings, ${outcome.expiredLeases} expired leases, `
          console.error(`${schedule}, seed ${seed}, ${name}: ${events}${describeOutcome(outcome)}`)
        }
      }
      writeFileSync(join(options.out, 'results.json'), JSON.stringify(results))
    }
  const { table, flagged } = summarize(results)
  console.log(`${table}\n\nFlagged: ${[...flagged].join(', ') || 'no build'}`)
  process.exitCode = flagged.has(ownName) ? 1 : 0
}

const selected = Object.keys(schedules).filter((name) => new RegExp(options.only).test(name))
if (options.trial !== undefined) {
  // The exit handlers thaw the file systems.
  for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.on(event, () => process.exit())
  process.send(await playTrial(JSON.parse(options.trial), () => (process.send('ready'), once(process, 'message'))))
} else if (options.help) console.log(usage)
else if (options.scripts || options.table || options.pipelines) {
  const programs = new Map<string, string>()
  for (const name of [ownName, ...positionals]) programs.set(name, (await buildOf(name)).program)
  const seeds = Array.from({ length: Number(options.rounds) }, (_, round) => Number(options.seed) + round)
  const isEqual = options.pipelines
    ? comparePipelines(programs, seeds)
    : options.table
      ? compareReports(programs, new RegExp(options.only))
      : compareScripts(programs)
  process.exitCode = (await isEqual) ? 0 : 1
} else if (selected.length === 0 || !(Number(options.rounds) >= 1) || process.getuid?.() !== 0) {
  console.error(usage)
  process.exitCode = 2
} else {
  // The trials get the signal too, and their end removes the namespaces.
  process.on('SIGINT', () => undefined)
  await compare(selected)
}
