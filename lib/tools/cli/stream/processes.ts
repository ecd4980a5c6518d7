/** Runs a stream application in several processes, for `--processes`. */
import type { ChildProcess } from 'node:child_process'
import { allocatorSettings } from '../../../node/start/process/garbage-collection.ts'
import { exit } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say } from '../shared/output.ts'
import { signalFor } from '../../../platform/signals.ts'
import { startCommand } from '../../../platform/user-command.ts'

const restartMs = 500

/**
 * Runs this command line in `count` child processes until it is interrupted. A child that is killed is restarted. If a
 * child fails, the others are stopped and its exit code is returned.
 */
export async function runProcesses(count: number): Promise<number> {
  const words = process.argv.slice(1)
  const index = words.findIndex((word) => word.startsWith('--processes'))
  words.splice(index, words[index]?.includes('=') === true ? 1 : 2)
  const running = new Set<ChildProcess>()
  let isStopped = false
  const stop = (): void => {
    isStopped = true
    const signal = signalFor('stop')
    // A child also stops gracefully when its IPC channel closes.
    for (const child of running) {
      if (signal !== undefined) child.kill(signal)
      else if (child.connected) child.disconnect()
    }
  }
  const interrupted = onInterrupt(stop, ['SIGINT', 'SIGTERM'])
  const runOne = async (): Promise<number> => {
    while (!isStopped) {
      const command = await startCommand([process.execPath, ...process.execArgv, ...words], {
        stdio: ['ignore', 1, 2, 'ipc'],
        env: { ...allocatorSettings, ...process.env },
        keepsGroup: true,
      }).catch((error: unknown) => {
        stop()
        throw error
      })
      const { child } = command
      running.add(child)
      const { code, signal } = await command.exited
      running.delete(child)
      await command.stop()
      if (signal === null) {
        if (code !== exit.ok) stop()
        return code ?? exit.failed
      }
      if (isStopped) break
      say(`samsa: process ${child.pid} was killed by ${signal}. Restarting it.`)
      await new Promise((resolve) => setTimeout(resolve, restartMs))
    }
    return exit.ok
  }
  const codes = await Promise.all(Array.from({ length: count }, runOne))
  interrupted.removeListeners()
  return codes.find((code) => code !== exit.ok) ?? exit.ok
}
