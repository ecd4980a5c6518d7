/** The child process of a sandbox. */
import { writeFileSync } from 'node:fs'
import { createContext, Script } from 'node:vm'
import { type JobRequest, type JobResponse, type Jobs, jobTimeLimitMs } from './sandbox.ts'

/** A process that has grown beyond this size is replaced after its job, which returns the memory at once. */
const maxResidentBytes = 256 * 1024 * 1024

/** Runs the jobs that the parent sends, and resolves when the parent has exited. */
export function serveJobs(jobs: Jobs): Promise<void> {
  volunteerForOomKiller()
  // Jobs run inside a script because V8 can interrupt a script, even within a regular expression. The time limit
  // therefore holds even if the parent process is killed.
  const script = new Script('work()')
  const context: { work?: () => unknown } = createContext({})
  const respond = ({ job, input }: JobRequest): JobResponse => {
    const isLarge = (): boolean => process.memoryUsage.rss() > maxResidentBytes
    context.work = () => jobs[job]?.(input as never)
    try {
      return { kind: 'result', result: script.runInContext(context, { timeout: jobTimeLimitMs }), isLast: isLarge() }
    } catch (thrown) {
      const { code, name, message, stack } = thrown as NodeJS.ErrnoException
      // The process must be replaced after a timeout, because the interrupted job may have left a cache half updated.
      if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return { kind: 'timeout', isLast: true }
      return { kind: 'error', name, message, stack, isLast: name === 'RangeError' || isLarge() }
    }
  }
  process.on('message', (request: JobRequest) => process.send?.(respond(request)))
  return new Promise((resolve) => (process.connected ? process.once('disconnect', resolve) : resolve()))
}

/** Makes Linux kill this process, and not its parent, if the machine or the container runs out of memory. */
function volunteerForOomKiller(): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', '1000', { flag: 'r+' })
  } catch {
    // Other systems have no such setting.
  }
}
