/**
 * Prints the messages per node and second while clusters with 1,000 replicas per node lose and regain a rack. The
 * arguments are the numbers of nodes. It fails if a healthy broker is fenced.
 */
import { chooseSeed } from '../../support/seed.ts'
import { loadRackLoss } from './load.ts'
import type { Phase } from './rack-loss.ts'

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [3, 10, 30]
const loseRack = await loadRackLoss()

const phaseText = ({ durationMs, meanPerSecond, maxPerSecond }: Phase): string =>
  `mean ${Math.round(meanPerSecond)}/s, busiest node ${Math.round(maxPerSecond)}/s, over ${(durationMs / 1000).toFixed(1)} s`

for (const nodes of sizes) {
  const partitions = 10 * Math.round((100 * nodes) / 3)
  const { fencedHealthy, ...phases } = await loseRack(chooseSeed(), nodes, partitions)
  console.log(`${nodes} nodes, ${3 * partitions} replicas; healthy brokers fenced: ${fencedHealthy.join() || 'none'}`)
  for (const [name, phase] of Object.entries(phases)) console.log(`  ${name}: ${phaseText(phase)}`)
  if (fencedHealthy.length > 0) process.exitCode = 1
}
