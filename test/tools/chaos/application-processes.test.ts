/** Tests that the starts, kills and stops of an application's processes do not overlap. */
import t from 'tap'
import { type ClientWatchers, WatchedProcesses } from '../../../lib/tools/chaos/application/processes.ts'
import { ApplicationRecorder } from '../../../lib/tools/chaos/application/recorder.ts'
import { delay } from '../../../lib/io/delay.ts'
import { VirtualClock } from '../../support/clock.ts'

/** Supervises one process, which takes 100 ms to start and 2 s to stop. */
async function supervise() {
  const clock = new VirtualClock()
  const log: string[] = []
  let onEnd: (instance: number, code: number) => void = () => undefined
  const act = (name: string, ms: number) => async (): Promise<void> => {
    await delay(clock, ms)
    log.push(name)
  }
  const application = {
    count: 1,
    start: act('start', 100),
    kill: act('kill', 0),
    stop: act('stop', 2000),
    pause: act('pause', 0),
    resume: act('resume', 0),
    onEnd: (callback: typeof onEnd) => void (onEnd = callback),
  }
  const watchers = {
    groups: { ids: [], members: [], remove: async () => undefined },
    requests: {
      groups: [],
      get transactionalIds() {
        log.push('abort transactions')
        return []
      },
    },
    adminClient: { deps: { clock } },
  } as unknown as ClientWatchers
  const processes = new WatchedProcesses(application, watchers, new ApplicationRecorder(clock, () => undefined))
  await processes.start(1)
  log.length = 0
  return { processes, log, exit: () => onEnd(1, 1), wait: (ms: number) => delay(clock, ms) }
}

t.test('a process that has exited is started once, even if a fault restarts it too', async (t) => {
  const { processes, log, exit, wait } = await supervise()
  exit()
  await Promise.all([processes.startAll(), processes.start(1), wait(5000)])
  t.strictSame(log, ['abort transactions', 'start'])
})

t.test('a kill waits for a pending start, so the transactions of a live process are not aborted', async (t) => {
  const { processes, log, exit, wait } = await supervise()
  exit()
  await wait(100)
  await processes.kill(1)
  await processes.startAll()
  t.strictSame(log, ['abort transactions', 'start', 'kill', 'abort transactions', 'start'])
})

t.test('a process that exits again without a new fault is restarted only after a second', async (t) => {
  const { log, exit, wait } = await supervise()
  const startsAfterExit = () => (exit(), wait(500).then(() => log.splice(0).includes('start')))
  t.strictSame([await startsAfterExit(), await startsAfterExit()], [true, false])
})

t.test('a process stays down until its fault is over, even if it had exited before the fault', async (t) => {
  const { processes, log, exit, wait } = await supervise()
  exit()
  await processes.kill(1)
  await wait(5000)
  t.strictSame(log, [])
})

t.test('a start waits until the process has stopped', async (t) => {
  const { processes, log } = await supervise()
  await Promise.all([processes.stop(1), processes.start(1)])
  t.strictSame(log, ['stop', 'abort transactions', 'start'])
})
