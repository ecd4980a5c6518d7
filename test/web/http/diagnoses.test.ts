/** Tests for how long the diagnosis of a group decides its status. */
import t from 'tap'
import { Diagnoses } from '../../../lib/web/http/live/diagnoses.ts'

const findings = [{ cause: 'rebalances', health: 'unhealthy' }]

function open() {
  const time = { nowMs: 0 }
  const diagnoses = new Diagnoses({ deps: { clock: { monotonic: () => time.nowMs } } })
  diagnoses.remember('billing', findings)
  return { time, diagnoses }
}

t.test('a diagnosis is dropped when the lag readings show another status', async (t) => {
  const { diagnoses } = open()
  const used = ['behind', 'behind', 'healthy', 'behind'].map((basis) => diagnoses.findingsOf('billing', basis))
  t.strictSame(used, [findings, findings, undefined, undefined])
})

t.test('a diagnosis expires', async (t) => {
  const { time, diagnoses } = open()
  time.nowMs = 179_000
  t.equal(diagnoses.findingsOf('billing', 'behind'), findings)
  time.nowMs = 180_000
  t.equal(diagnoses.findingsOf('billing', 'behind'), undefined)
})
