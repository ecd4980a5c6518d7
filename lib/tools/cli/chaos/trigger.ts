/** `samsa chaos at`: injects a fault into the next matching requests. */
import { longestTimeoutMs } from '../../../common/time-text.ts'
import { spawn } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { ResponseError } from '../../../client/errors.ts'
import { plural } from '../../../common/quantities.ts'
import { terminationSignals } from '../../../platform/signals.ts'
import { describePoint } from '../../chaos/core/application/crash-points.ts'
import { armTrigger, validateTrigger } from '../../chaos/trigger.ts'
import { exit, Failure, systemCode } from '../../common/failure.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { localClientDeps } from '../../local-cluster/node-client.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { print, printJson, say } from '../shared/output.ts'
import { faultFailure } from '../../local-chaos/fault-injection.ts'
import type { TriggerFlags } from './flags.ts'

/** The environment variable that marks the background process. */
const childVariable = 'SAMSA_TRIGGER_PROCESS'

/** How long a killed process is given to exit. Only its parent could wait for the exit itself. */
const exitMs = 200

/** Arms the trigger, waits until it is used up, and returns the exit code. */
export async function chaosAt(name: string, flags: TriggerFlags): Promise<number> {
  const { pid, times, timeout } = flags
  const options = { ...flags, kill: pid === undefined ? undefined : () => killProcess(pid) }
  const point = validateTrigger(name, options)
  if (pid !== undefined) sendSignal(pid, 0)
  const state = await requireState(flags.dir)
  if (flags.background === true && process.env[childVariable] === undefined) return startInBackground(point, flags)
  const brokers = state.nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }]))
  const trigger = await armTrigger(brokers, localClientDeps(state.dir), point, options).catch((error: unknown) => {
    throw error instanceof ResponseError ? faultFailure(error, state.dir) : error
  })
  const interrupt = onInterrupt(() => trigger.cancel(), terminationSignals)
  const timer = setTimeout(() => trigger.cancel(), Math.min(timeout * 1000, longestTimeoutMs))
  if (flags.background === true) process.send?.('armed')
  else say(`Waiting up to ${timeout} s for ${plural(times, 'request')} at ${point}…`)
  const hit = await trigger.done.finally(() => clearTimeout(timer))
  const requests = hit.map(({ node, api, clientId, groupId }) => ({ node, api, clientId, groupId }))
  if (flags.json === true) printJson({ point, requests })
  else
    for (const { node, api, clientId } of requests)
      print(`Node ${node}, ${api} of client "${clientId ?? ''}": ${describePoint(point)}.`)
  if (hit.length >= times) return exit.ok
  if (interrupt.happened()) return exit.interrupted
  throw new Failure(
    exit.unreachable,
    `${hit.length} of ${plural(times, 'request')} reached ${point} in ${timeout} s.`,
    {
      advice: 'Check --topic, --group and --client-id, or use a higher --timeout.',
    },
  )
}

/** Runs this command in a detached process, and returns once that process has armed the trigger or failed. */
function startInBackground(point: string, { json, timeout }: TriggerFlags): Promise<number> {
  const child = spawn(process.execPath, process.argv.slice(1), {
    detached: true,
    env: { ...process.env, [childVariable]: '1' },
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    windowsHide: true,
  })
  child.stderr?.pipe(process.stderr)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code) => resolve(code ?? exit.failed))
    child.once('message', () => {
      child.stderr?.destroy()
      child.disconnect()
      child.unref()
      if (json === true) printJson({ point, pid: child.pid })
      else print(`Armed ${point} for up to ${timeout} s (pid ${child.pid}).`)
      resolve(exit.ok)
    })
  })
}

async function killProcess(pid: number): Promise<void> {
  sendSignal(pid, 'SIGKILL')
  await delay(exitMs)
}

function sendSignal(pid: number, signal: 'SIGKILL' | 0): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    throw systemCode(error) === 'ESRCH'
      ? new Failure(exit.notFound, `there is no process ${pid}.`)
      : new Failure(exit.denied, `cannot send a signal to process ${pid}.`, { cause: error })
  }
}
