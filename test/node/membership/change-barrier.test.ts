/** The barrier of broker 1, with one peer whose responses the test controls. */
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import { ChangeBarrier } from '../../../lib/node/membership/change-barrier.ts'

function barrierWith({ leases, broker = { fenced: false } } = {}) {
  const [timers, confirmations, warnings, returnedAt] = [new Set(), [], [], {}]
  let [now, endOffset] = [0, 0]
  const after = (delayMs, run) => {
    const timer = { at: now + delayMs, run, cancel: () => timers.delete(timer) }
    timers.add(timer)
    return timer
  }
  const barrier = new ChangeBarrier({
    nodeId: 1,
    leaseMs: 2000,
    quorum: {
      image: { endOffset: 100, brokers: new Map([[2, { brokerId: 2, ...broker }]]) },
      decide: async () => ({ endOffset: ++endOffset, leases }),
      stopWaiting: () => undefined,
      whenApplied: async () => undefined,
    },
    clock: { monotonic: () => now, after },
    turns: { mayRun: () => true },
    logger: { warn: (_, message) => warnings.push(message) },
    askNode: (_, wanted) => new Promise((resolve) => confirmations.push(() => resolve(wanted))),
    isSlow: () => false,
  })
  const quorum = barrier.forHandlers()
  return {
    returnedAt,
    warnings,
    close: () => barrier.close(),
    begin: (kind) =>
      void quorum.request({ kind }, 5000).then(
        () => (returnedAt[kind] = now),
        ({ error }) => (returnedAt[kind] = error),
      ),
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

const fenced = { fenced: true, isShuttingDown: false }
const leaseOf = (leftMs) => [{ brokerId: 2, leftMs }]

t.test('a revocation waits for an unconfirmed broker until its lease ends, even if it is fenced', async (t) => {
  const cases = {
    unfenced: [{ leases: leaseOf(2000) }, { at: 2000, isReported: false }],
    fenced: [
      { leases: leaseOf(1500), broker: fenced },
      { at: 1500, isReported: false },
    ],
    'lease has ended': [
      { leases: [], broker: fenced },
      { at: 0, isReported: false },
    ],
    'lease outlasts the clients': [{ leases: leaseOf(30_000) }, { at: 20_000, isReported: true }],
    'earlier controller': [{ broker: fenced }, { at: 2000, isReported: false }],
    'earlier controller, shut down': [{ broker: { ...fenced, isShuttingDown: true } }, { at: 0, isReported: false }],
  }
  for (const kind of ['deleteTopics', 'createAcls', 'deleteAcls', 'alterCredentials'])
    for (const [name, [options, expected]] of Object.entries(cases)) {
      const { begin, runUntil, returnedAt, warnings } = barrierWith(options)
      begin(kind)
      await runUntil(21_000)
      const isReported = warnings.some((text) => text.includes('until their leases end'))
      t.strictSame({ at: returnedAt[kind], isReported }, expected, `${kind}: ${name}`)
    }
})

t.test('a revocation returns when a fenced broker confirms it, and fails if its own broker stops first', async (t) => {
  for (const [end, expected] of [
    ['confirm', 600],
    ['close', 'REQUEST_TIMED_OUT'],
  ]) {
    const barrier = barrierWith({ leases: leaseOf(2000), broker: fenced })
    barrier.begin('deleteAcls')
    await barrier.runUntil(500)
    barrier[end]()
    await barrier.runUntil(3000)
    t.strictSame(barrier.returnedAt, { deleteAcls: expected })
  }
})
