/** The rule that ends the warm-up of a benchmark. */
import t from 'tap'
import { hasConverged, wasWarm } from './warm-comparison.ts'

const runs = (costs: number[], compilerShare: number) => costs.map((cost) => ({ cost, compilerShare, results: {} }))
const level = [9, 10, 11, 10, 9, 11, 10]

t.equal(hasConverged(runs(level, 0.02)), true)
t.equal(hasConverged(runs(level, 0.4)), false, 'level results do not count while the JVM is compiling')
t.equal(hasConverged(runs([16, 15, 14, 13, 12, 11, 10], 0)), false, 'the cost is still falling')
t.equal(hasConverged(runs(level.slice(1), 0)), false, 'there are too few runs')
t.equal(wasWarm({ warmUp: runs(level, 0.02), warm: runs(level, 0.02) }), true)
t.equal(
  wasWarm({ warmUp: runs(level, 0.02), warm: runs(level, 0.2) }),
  false,
  'the JVM resumed compiling in the rounds',
)
