/** Makes the machine slow and uneven, for `npm run test:stress`. */
import type { ChildProcess } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { startChild, withoutSignals } from '../children.ts'
import { range } from '../range.ts'

/** Runs `work` next to one busy process for each core. */
export async function withBusyProcesses<T>(work: () => Promise<T>): Promise<T> {
  const start = () => startChild(process.execPath, ['--eval', 'for (;;);'])
  const busy = await Promise.all(range(availableParallelism()).map(start))
  return work().finally(() => busy.forEach((child) => child.process.kill('SIGKILL')))
}

/**
 * Pauses a process at random times until it exits. Its children keep running, because SIGCONT would also resume a node
 * that the test has paused on purpose.
 */
export async function pauseRepeatedly(child: ChildProcess): Promise<void> {
  if (withoutSignals) return
  do {
    await sleep(randomInt(5, 1000))
    child.kill('SIGSTOP')
    await sleep(randomInt(50, 200))
  } while (child.kill('SIGCONT'))
}
