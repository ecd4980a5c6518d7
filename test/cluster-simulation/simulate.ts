/** Runs one seed, or many until one fails. Prints the results, and the command that reproduces a failure. */
import { parseArgs } from 'node:util'
import { loadSimulator } from './bundle.ts'
import { earlierRelease } from './edits.ts'
import { countMarks } from './marks.ts'
import { mutants } from './mutants.ts'
import { describeFault } from './planned-fault.ts'
import type { Outcome, SimulationOptions } from './run.ts'
import { switchable } from './switches.ts'
import { wrongDiskCases } from './wrong-disks/cases.ts'
import { countStates, restoreLimits, restoreStates } from './rare-states.ts'
import { ordinaryPlan } from './find-bug.ts'
import { range } from '../support/range.ts'

const usage = `Usage: npm run simulate:cluster -- [--seed N] [--seeds COUNT] [--from N] [--keep] [--upgrade FOLDER]

With --marks, prints how many seeds have reached each mark in the source, and how often in total.

With --job NAME, runs only the seeds that have this job.

With --upgrade, nodes start on the release whose sources are in the folder.

With --restores, the seeds restore nodes from backups of independent times, instead of injecting faults.

With --outages, all machines lose power, and their logs lose different tails.

With --corruption, every replica is damaged in different batches.

With --partial faults, each seed injects one lasting fault, with the default timeouts. With --partial noise, it injects
only disturbances to which the cluster must not react.

With --wrong-disk TEXT, runs the cases in wrong-disks/cases.ts whose names contain TEXT, instead of seeds.

With --seed:
  --trace       prints every event
  --shrink      searches for the smallest set of faults that still fails
  --only 3,8    injects only the faults with these indexes
  --luck N      varies the random delays
  --bug NAME    enables a planted bug from mutants.ts
  --causes      counts events by the code that caused them`

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string', default: '100' },
    from: { type: 'string', default: '1' },
    trace: { type: 'boolean', default: false },
    shrink: { type: 'boolean', default: false },
    only: { type: 'string' },
    luck: { type: 'string', default: '0' },
    job: { type: 'string' },
    bug: { type: 'string' },
    upgrade: { type: 'string' },
    'wrong-disk': { type: 'string' },
    restores: { type: 'boolean', default: false },
    outages: { type: 'boolean', default: false },
    corruption: { type: 'boolean', default: false },
    partial: { type: 'string' },
    causes: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    marks: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(usage)
  process.exit()
}
const { bug, upgrade, restores, outages, corruption, partial } = values
if (partial !== undefined && partial !== 'faults' && partial !== 'noise')
  throw new Error('--partial is faults or noise')
if (bug !== undefined && !mutants.some(({ name }) => name === bug))
  throw new Error(`no planted bug is called ${bug}; there are ${mutants.map(({ name }) => name).join(', ')}`)

if (values.job !== undefined && !range(1000).some((seed) => ordinaryPlan(seed).jobs.includes(values.job)))
  throw new Error(`no job is called ${values.job}`)

const simulate = await loadSimulator(bug, [
  ...(bug === undefined ? [] : switchable(mutants)),
  ...(upgrade === undefined ? [] : earlierRelease(upgrade)),
])
const given =
  (restores ? ' --restores' : '') +
  (outages ? ' --outages' : '') +
  (corruption ? ' --corruption' : '') +
  (partial === undefined ? '' : ` --partial ${partial}`) +
  (bug === undefined ? '' : ` --bug ${bug}`) +
  (upgrade === undefined ? '' : ` --upgrade ${upgrade}`)
const common: SimulationOptions = { restores, outages, corruption, partial, ...(bug === undefined ? {} : { bug }) }
/** Number of delay variations that --shrink tries before it keeps a fault. */
const mostLuck = 3
/** A long run prints a progress line after this many seeds. */
const seedsPerLine = 100

function report({ seed, failure }: Outcome, how = ''): void {
  const command = `npm run simulate:cluster -- --seed ${seed}${given}${how} --trace`
  console.log(`seed ${seed}: ${failure ?? 'good'}\n  repeat with: ${command}`)
}

/**
 * Removes faults, in large groups at first, as long as the history still fails. Removing a fault changes all later
 * delays, which may hide the failure, so several delay variations are tried.
 */
async function shrink({ seed, faults, failure }: Outcome, only = faults.map((_, index) => index)): Promise<void> {
  let kept = only
  let last: { readonly outcome: Outcome; readonly luck: number } | undefined
  const fails = async (only: readonly number[]): Promise<boolean> => {
    for (let luck = 0; luck < mostLuck; luck++) {
      const outcome = await simulate(seed, { ...common, only, luck })
      if (outcome.failure === undefined) continue
      last = { outcome, luck }
      return true
    }
    return false
  }
  for (let size = kept.length; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let at = 0; at < kept.length;) {
      const fewer = [...kept.slice(0, at), ...kept.slice(at + size)]
      if (await fails(fewer)) kept = fewer
      else at += size
    }
  console.log(`${kept.length} of ${faults.length} faults are enough:`)
  for (const index of kept) {
    const fault = faults[index]
    if (fault !== undefined) console.log(`  ${index}: ${fault.atMs / 1000} s: ${describeFault(fault)}`)
  }
  if (last === undefined) console.log(`  none can be left out: ${failure}`)
  else report(last.outcome, ` --only ${kept.join(',') || 'none'} --luck ${last.luck}`)
}

const tracing = values.trace ? { print: (line: string) => console.log(line) } : {}

async function playWrongDisks(text: string): Promise<void> {
  const cases = wrongDiskCases.filter(({ name }) => name.includes(text))
  if (cases.length === 0) throw new Error(`no case has "${text}" in its name, such as ${wrongDiskCases[0]?.name}`)
  let failures = 0
  for (const wrongDisk of cases) {
    const options = { ...common, ...tracing, wrongDisk, luck: Number(values.luck) }
    const { failure } = await simulate(wrongDiskCases.indexOf(wrongDisk) + 1, options)
    if (failure === undefined) continue
    console.log(`${wrongDisk.name}: ${failure}`)
    failures++
    process.exitCode = 1
  }
  console.log(`${cases.length} cases: ${failures} failed`)
}

if (values['wrong-disk'] !== undefined) await playWrongDisks(values['wrong-disk'])
else if (values.seed !== undefined) {
  const only = values.only === 'none' ? [] : values.only?.split(',').map(Number)
  const outcome = await simulate(Number(values.seed), {
    ...common,
    ...tracing,
    ...(only === undefined ? {} : { only }),
    luck: Number(values.luck),
    wantsCauses: values.causes,
  })
  report(outcome)
  console.log(
    `  ${outcome.events} events, ${(outcome.simulatedMs / 1000).toFixed(1)} simulated seconds, hash ${outcome.hash}`,
  )
  for (const [cause, count] of [...(outcome.causes ?? [])].sort(([, a], [, b]) => b - a).slice(0, 40))
    console.log(`${String(count).padStart(8)} ${cause}`)
  if (values.shrink && outcome.failure !== undefined) await shrink(outcome, only)
  process.exitCode = outcome.failure === undefined ? 0 : 1
} else {
  const before = process.cpuUsage()
  let [events, simulatedMs, failures, done] = [0, 0, 0, 0]
  const runs: ReadonlySet<string>[] = []
  const steps: Outcome['steps'][] = []
  const printCounts = (): void => {
    const { user, system } = process.cpuUsage(before)
    console.log(
      `${done} seeds from ${values.from}: ${failures} failed, ${events} events, ${Math.round(simulatedMs / 1000)} simulated seconds, ${((user + system) / 1e6).toFixed(1)} s of CPU`,
    )
  }
  for (let seed = Number(values.from); done < Number(values.seeds); seed++) {
    if (values.job !== undefined && !ordinaryPlan(seed).jobs.includes(values.job)) continue
    if (done > 0 && done % seedsPerLine === 0) printCounts()
    const outcome = await simulate(seed, common)
    done++
    if (restores) runs.push(outcome.messages)
    if (values.marks) steps.push(outcome.steps)
    events += outcome.events
    simulatedMs += outcome.simulatedMs
    if (outcome.failure === undefined) continue
    report(outcome)
    process.exitCode = 1
    failures++
    if (!values.keep) break
  }
  printCounts()
  for (const { mark, runs: count, total } of values.marks ? countMarks(steps) : [])
    console.log(`${String(count).padStart(8)} ${String(total).padStart(8)} ${mark}`)
  if (restores)
    for (const { state, runs: count } of countStates({ ...restoreStates, ...restoreLimits }, runs))
      console.log(`${String(count).padStart(8)} ${state}`)
}
