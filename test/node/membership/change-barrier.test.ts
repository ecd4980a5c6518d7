/** The barrier of broker 1, with one peer whose responses the test controls. */
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import { ChangeBarrier } from '../../../lib/node/membership/change-barrier.ts'

function barrierWith({ leaseMs = 2000, goneAt = Infinity } = {}) {
  const [timers, confirmations, warnings, returnedAt] = [new Set(), [], [], {}]
  let [now, endOffset] = [0, 0]
  const after = (delayMs, run) => {
    const timer = { at: now + delayMs, run, cancel: () => timers.delete(timer) }
    timers.add(timer)
    return timer
  }
  const quorum = new ChangeBarrier({
    nodeId: 1,
    leaseMs,
    quorum: {
      image: { endOffset: 100, brokers: new Map([[2, { brokerId: 2, fenced: false }]]) },
      decide: async () => ({ endOffset: ++endOffset }),
      whenApplied: async () => undefined,
    },
    clock: { monotonic: () => now, after },
    turns: { mayRun: () => true },
    logger: { warn: (_, message) => warnings.push(message) },
    askNode: (_, wanted) => new Promise((resolve) => confirmations.push(() => resolve(wanted))),
    isSlow: () => false,
    mayServe: () => now < goneAt,
  }).forHandlers()
  return {
    returnedAt,
    warnings,
    begin: (kind) => void quorum.request({ kind }, 5000).then(() => (returnedAt[kind] = now)),
    confirm: () => confirmations.shift()?.(),
    async runUntil(endMs) {
      for (await settle(); now < endMs; await settle()) {
        now += 100
        for (const timer of [...timers]) if (timer.at <= now && timer.cancel()) timer.run()
      }
    },
  }
}

t.test('overlapping changes each wait for a confirmation that covers them', async (t) => {
  const { begin, confirm, runUntil, returnedAt } = barrierWith()
  const steps = [() => begin('createTopics'), () => begin('alterConfigs'), confirm, confirm]
  for (const [at, step] of steps.entries()) {
    step()
    await runUntil(100 * (at + 1))
  }
  t.strictSame(returnedAt, { createTopics: 200, alterConfigs: 300 })
})

t.test('a revocation waits for a silent broker until its lease ends, or reports that it has not', async (t) => {
  const cases = [
    [{}, { at: 2000, isReported: false }],
    [{ goneAt: 1500 }, { at: 1500, isReported: false }],
    [{ leaseMs: 30_000 }, { at: 2500, isReported: true }],
  ]
  for (const kind of ['deleteTopics', 'createAcls', 'deleteAcls', 'alterCredentials'])
    for (const [options, expected] of cases) {
      const { begin, runUntil, returnedAt, warnings } = barrierWith(options)
      begin(kind)
      await runUntil(3000)
      const isReported = warnings.some((text) => text.includes('until their leases end'))
      t.strictSame({ at: returnedAt[kind], isReported }, expected, `${kind} ${JSON.stringify(options)}`)
    }
})
