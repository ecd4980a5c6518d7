/** Measures the longest wait of a write while a cluster grows, restarts and shrinks. Fails if it exceeds the goal. */
import { stdoutOf } from '../support/children.ts'
import { runGrowth } from './growth-run.ts'

const goalMs = 1000

const { longestWaitMs } = JSON.parse(stdoutOf('the growth fixture', await runGrowth()))
for (const [phase, waitMs] of Object.entries<number>(longestWaitMs)) {
  console.log(`${phase}: the slowest write took ${waitMs} ms. The goal is ${goalMs} ms.`)
  if (waitMs > goalMs) process.exitCode = 1
}
