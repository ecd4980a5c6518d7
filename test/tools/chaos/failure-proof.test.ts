/** Tests when a run may end early, in simulated time. */
import t from 'tap'
import { FailureProof } from '../../../lib/tools/chaos/application/failure-proof.ts'
import { History } from './application-history.ts'

/** Creates a proof whose clock starts at 1 s, and calls `onTime` whenever the clock advances. */
function proofOf({ seen }: History, onTime: (now: number) => void = () => undefined, open: readonly string[] = []) {
  const recorder = { seen, time: 1000, now: () => recorder.time }
  const proof = new FailureProof({
    recorder,
    groups: { committedAt: 0, hasCommitted: ({ offset }) => offset < seen.commits.get('orders/0')?.at(-1).offset },
    consumption: { isConsumed: () => true },
    until: async (_condition, ms: number) => onTime((recorder.time += ms)),
    openTransactions: async () => open,
    patienceMs: 30_000,
  })
  return { proof, outcome: () => [proof.kind, Math.floor(recorder.time / 1000)] }
}

t.test('a duplicate is proven immediately, unless duplicates are allowed', async (t) => {
  for (const [expect, kind] of [
    ['exactly-once', 'wrong output'],
    ['at-least-once', undefined],
  ] as const) {
    const { proof } = proofOf(new History({ expect }).send(0).write([0, 0]))
    proof.checkOutput()
    t.strictSame([proof.kind, proof.signal.aborted], [kind, kind !== undefined])
  }
})

t.test('a skipped record gets a third of the recovery time after its commit, and all of it before', async (t) => {
  const outcomeOf = async (history: History, lateAt = Infinity, open = []) => {
    const { proof, outcome } = proofOf(history, (now) => now === lateAt && history.write([0]), open)
    await proof.awaitSkipped(1000, 1000, () => false)
    return outcome()
  }
  const skipping = (settings = {}) => new History(settings).send(0, 0).write([1])
  t.strictSame(await outcomeOf(skipping().commit(2)), ['missing output', 11])
  t.strictSame(await outcomeOf(skipping()), ['missing output', 31])
  t.strictSame(await outcomeOf(skipping().commit(2), 9000), [undefined, 9], 'late output is not a failure')
  t.strictSame(
    await outcomeOf(skipping().commit(2), 60_000, ['invoices']),
    [undefined, 60],
    'a transaction may hide it',
  )
  t.strictSame(await outcomeOf(skipping({ expect: 'at-most-once' }).commit(2)), [undefined, 1])
})

t.test('a state is wrong once it has failed the check unchanged for a third of the recovery time', async (t) => {
  for (const [passesAt, expected] of [
    [Infinity, ['wrong state', 11]],
    [9000, [undefined, 9]],
  ] as const) {
    const state = { failsCheck: true, changedAt: 1000, poll: async () => true }
    const { proof, outcome } = proofOf(new History(), (now) => (state.failsCheck = now < passesAt))
    await proof.awaitCheck(state, () => false)
    t.strictSame(outcome(), expected)
  }
})
