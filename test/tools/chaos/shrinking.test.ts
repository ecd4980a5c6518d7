/** Tests the script of a failed run, and the search for a smaller one. */
import t from 'tap'
import { faultCommand, faultLines, faultScript } from '../../../lib/tools/chaos/core/fault-script.ts'
import { smallerSets } from '../../../lib/tools/chaos/core/shrinking.ts'
import { range } from '../../support/range.ts'

function shrink(needed: readonly number[], suspect?: number) {
  const search = smallerSets(range(15), suspect)
  let [kept, trials] = [range(15), 0]
  for (let step = search.next(); !step.done; trials++) {
    const { value } = step
    const fails = needed.every((fault) => value.includes(fault))
    if (fails) kept = value
    step = search.next(fails)
  }
  return { kept, trials }
}

t.test('finds exactly the faults that a failure needs, whichever fault is suspected', async (t) => {
  const sets = [...range(15).flatMap((last) => [[last], ...range(last).map((first) => [first, last])]), [1, 7, 13]]
  for (const suspect of [undefined, 0, 7])
    t.strictSame(
      sets.map((needed) => shrink(needed, suspect).kept),
      sets,
    )
  t.strictSame(shrink([7], 7), { kept: [7], trials: 1 })
})

t.test('converts faults to commands', async (t) => {
  for (const [shape, nodes, expected] of [
    [{ kind: 'kill', target: { who: 'controller' } }, [2], 'kill controller'],
    [{ kind: 'kill-all', target: { who: 'all' } }, [1, 2, 3], 'kill all'],
    [{ kind: 'split', target: { who: 'leader', partition: 4 } }, [2], 'isolate "leader:$SAMSA_CHAOS_TOPIC/4"'],
    [{ kind: 'one-way', direction: 'in' }, [2], 'isolate 2 --in'],
    [{ kind: 'link', direction: 'out', target: { who: 'controller' } }, [2, 3], 'link 2 3 --one-way'],
    [{ kind: 'slow', delayMs: 30, loss: 0.07 }, [2], 'slow 2 --delay 30ms --loss 7%'],
    [{ kind: 'skew', skewMs: -3000 }, [2], 'skew 2 -3000ms'],
    [{ kind: 'cpu-slow', delayMs: 400 }, [2], 'cpu-slow 2 --share 20.00%'],
  ])
    t.equal(
      faultCommand({ target: { who: 'node' }, ...shape }, nodes, 900),
      `samsa chaos ${expected as string} --for 900ms`,
    )
})

t.test('a script keeps the pauses, and heals an accompanying fault after its main fault', async (t) => {
  const faults = [
    { id: 1, atMs: 1000, healedMs: 3100, beside: 2 },
    { id: 2, atMs: 1700, healedMs: 3000 },
    { id: 3, atMs: 5000, healedMs: 6000 },
  ]
  const commands = ['slow 1', 'kill 2', 'pause 3'].map((words, index) => [index + 1, `samsa chaos ${words}`])
  t.strictSame(faultScript(faults, new Map(commands), 3).split('\n').slice(2, -1), [
    'samsa chaos slow 1; sleep 0.7',
    'samsa chaos kill 2; samsa chaos heal; sleep 2.0',
    'samsa chaos pause 3; sleep 1.0 # preceded the worst anomaly',
  ])
})

t.test('removes neither repairs nor parts of compound commands', async (t) => {
  const kept = ['sleep 1', 'samsa chaos start 1', '  samsa chaos kill 1', 'samsa chaos kill 1 &&']
  t.strictSame(faultLines(['samsa chaos kill 1', 'samsa wait healthy; samsa chaos wipe 1', ...kept]), [0, 1])
})
