/**
 * Runs generated scenarios, and prints the table of verdicts against truths. Exits with 1 after a wrong verdict.
 *
 *   node bin/build/run.js test/tools/cli/chaos/verdicts/verdicts.bench.ts [--from 1] [--seeds 200] [--jobs 1] [--busy]
 *
 * `--busy` starts a busy process for each core.
 */
import { parseArgs } from 'node:util'
import { range } from '../../../../support/range.ts'
import { withBusyProcesses } from '../../../../support/runner/disturbances.ts'
import { drawScenario } from './scenarios.ts'
import { resultOf, runTrial, type Trial } from './truth.ts'

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '200' },
    jobs: { type: 'string', default: '1' },
    busy: { type: 'boolean', default: false },
  },
})
const queue = range(Number(values.seeds)).map((at) => Number(values.from) + at)
const trials: Trial[] = []
const [wrong, broken]: number[][] = [[], []]

async function work(): Promise<void> {
  for (let seed = queue.shift(); seed !== undefined; seed = queue.shift()) {
    try {
      const trial = await runTrial(drawScenario(seed))
      trials.push(trial)
      console.error(`seed ${seed}: ${trial.result}, ${trial.truth}${trial.isRight ? '' : `, WRONG\n${trial.details}`}`)
      if (!trial.isRight) wrong.push(seed)
    } catch (error) {
      console.error(`seed ${seed}: no verdict or no truth`, error)
      broken.push(seed)
    }
  }
}

const workAll = () => Promise.all(range(Number(values.jobs)).map(work))
await (values.busy ? withBusyProcesses(workAll) : workAll())
const results = ['passed', 'failed', 'inconclusive']
const countOf = (truth: string, result: string) =>
  trials.filter((trial) => trial.truth === truth && trial.result === result).length
console.log(`| truth | right verdict | ${results.join(' | ')} |\n|---|---|---|---|---|`)
for (const [truth, right] of Object.entries(resultOf))
  console.log(`| ${truth} | ${right} | ${results.map((result) => countOf(truth, result)).join(' | ')} |`)
console.log(`\nSeeds with a wrong verdict: ${wrong.join(', ') || 'none'}`)
console.log(`Seeds that could not run: ${broken.join(', ') || 'none'}`)
process.exitCode = wrong.length + broken.length === 0 ? 0 : 1
