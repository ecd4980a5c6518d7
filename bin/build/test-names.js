/** The names of tests, which are their paths below test/ without `.test.ts`. */
import { readdirSync } from 'node:fs'

/** Returns the paths below test/. */
export const testFiles = () => readdirSync('test', { recursive: true }).map((path) => path.replaceAll('\\', '/'))

/** Returns the names of the tests among paths below test/. */
export const testNames = (paths) => paths.flatMap((path) => /^(.*)\.test\.ts$/.exec(path)?.[1] ?? []).sort()

export const tierOf = (test) => (test.endsWith('.long') ? 'long' : 'quick')

/** Whether a folder or file such as `controller` or `cli/group` selects a test. */
export const isNamed = (test, name) =>
  `/${test}`.includes(`/${name}/`) || ['', '.long'].some((end) => `/${test}`.endsWith(`/${name}${end}`))

/** Whether a long test runs entirely in simulated time, so that its result does not depend on its share of the CPU. */
export const isSimulation = (test) =>
  tierOf(test) === 'long' && /^(cluster-simulation|raft\/simulation|node\/replication)\//.test(test)
