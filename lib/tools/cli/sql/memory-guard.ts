/** Stops a query before its process runs out of memory. */
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { count } from '../../../common/quantities.ts'
import { memoryLimitBytes } from '../../../platform/memory-limit.ts'
import { exit, Failure } from '../../common/failure.ts'

/**
 * Above this share of its old generation, V8 may abort the process. Garbage alone does not reach it, because V8
 * collects at the latest halfway between the live data and the limit.
 */
const heapShare = 0.8
/** Record buffers are outside of the heap, so the whole process has a limit too. */
const processShare = 0.9
const callsPerCheck = 1024
const mebibyte = 2 ** 20

function oldGenerationBytes(): number {
  // `heap_size_limit` includes the young generation, which is most of a small heap.
  const options = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ')
  const given = [...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]
  return Number(given) * mebibyte || getHeapStatistics().heap_size_limit
}

/** Creates the failure for a query that is too large for the built-in engine. */
export function tooLarge(limit: string, remedy = ''): Failure {
  const advice = `Narrow the query with "since" or "where", or run it with --duckdb, which spills to disk. A persistent query keeps its state on disk too. ${remedy}`
  return new Failure(exit.failed, `the query stopped at its memory limit of ${limit}.`, { advice: advice.trimEnd() })
}

/** Checks the memory of this process. */
export class MemoryGuard {
  readonly #heapBytes = oldGenerationBytes()
  readonly #processBytes = processShare * memoryLimitBytes()
  #calls = 0

  /** Throws Failure if the process has reached a limit. */
  check(): void {
    const spaces = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'))
    const sizeText = (bytes: number): string => `${count(Math.round(bytes / mebibyte))} MiB`
    if (spaces.reduce((sum, space) => sum + space.space_used_size, 0) > heapShare * this.#heapBytes) {
      const doubled = Math.round((2 * this.#heapBytes) / mebibyte)
      throw tooLarge(
        sizeText(heapShare * this.#heapBytes),
        `NODE_OPTIONS=--max-old-space-size=${doubled} doubles the limit.`,
      )
    }
    if (process.memoryUsage.rss() > this.#processBytes) throw tooLarge(sizeText(this.#processBytes))
  }

  /** Like `check`, but cheap enough to be called for each row. */
  readonly checkSometimes = (): void => {
    if (++this.#calls % callsPerCheck === 0) this.check()
  }
}
