/**
 * Compares the first mixed workload of new clusters with another build, in alternating order and with a warm client.
 *
 *   first-workload.bench.js FOLDER [rounds]
 */
import { join, resolve } from 'node:path'
import { range } from '../support/range.ts'
import { startSamsa } from './clusters.ts'
import { mixed } from './mixed.ts'
import { median } from './target.ts'

const [other, rounds = '10'] = process.argv.slice(2)
if (other === undefined) throw new Error('Expected the folder of a build to compare with.')
const builds = [resolve('.'), resolve(other)]

async function firstRun(build) {
  const cluster = await startSamsa({ name: build, nodes: 3, program: join(build, 'bin/samsa.cjs') })
  try {
    const workload = await mixed({ seconds: 20 }).prepare(cluster)
    const { results } = await workload.run()
    await workload.end()
    return results
  } finally {
    await cluster.end()
  }
}

await firstRun(builds[1])
const results = [[], []]
for (const round of range(Number(rounds)))
  for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) results[side].push(await firstRun(builds[side]))

const spread = (values) =>
  `${median(values).toPrecision(3)} (${Math.min(...values).toPrecision(3)}–${Math.max(...values).toPrecision(3)})`
for (const name of Object.keys(results[0][0]).filter((one) => /p99|CPU/.test(one))) {
  const [own, others] = results.map((runs) => runs.map((run) => run[name]))
  const ratios = own.map((value, round) => value / others[round])
  console.log(`| ${name} | ${spread(own)} | ${spread(others)} | ${spread(ratios)} |`)
}
