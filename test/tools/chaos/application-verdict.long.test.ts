/** Tests the verdict on applications: correct applications pass, and each common mistake is reported with its cause. */
import t from 'tap'
import type { Cause } from '../../../lib/tools/chaos/core/application/advice.ts'
import type { Expectation } from '../../../lib/tools/chaos/core/application/events.ts'
import { parseApplicationEvent } from '../../../lib/tools/chaos/core/application/events.ts'
import { findingLines, totalsText } from '../../../lib/tools/chaos/core/application/text.ts'
import { assertMatch } from '../../support/assertions.ts'
import { chooseSeed, isSample, rounds } from '../../support/seed.ts'
import { eventsOf, type Manner, verdictOn } from './model-application.ts'

const seed = chooseSeed()
const again = `SEED=${seed}`
const tries = rounds(30)
/** The number of histories used to measure the detection rate. */
const sampleSize = 500

t.test('correct applications pass the check', (t) => {
  const correct: readonly (readonly [Manner, Expectation])[] = [
    ['transaction', 'exactly-once'],
    ['send, commit', 'at-least-once'],
    ['commit, send', 'at-most-once'],
  ]
  for (const [manner, expect] of correct)
    for (let one = seed; one < seed + tries; one++)
      t.strictSame(verdictOn(manner, expect, one).findings, [], `${manner}, ${expect}: ${again}`)
  t.end()
})

t.test('each application bug fails the check, and only its actual cause is reported', (t) => {
  const wrong: readonly (readonly [Manner, Expectation, Cause])[] = [
    ['send, commit', 'exactly-once', 'no-transaction'],
    ['commit, send', 'at-least-once', 'committed-before-work'],
    ['send without waiting, commit', 'at-least-once', 'committed-before-stored'],
    ['begin at the end', 'at-least-once', 'began-at-end'],
    ['begin at the end, never commit', 'at-least-once', 'began-at-end'],
  ]
  for (const [manner, expect, cause] of wrong) {
    for (let one = seed; one < seed + tries; one++) {
      const { passed, findings } = verdictOn(manner, expect, one)
      if (!passed) t.equal(findings[0]?.cause, cause, `${manner}, seed ${one}: ${again}`)
      // All other findings are for records whose cause is unknown.
      for (const each of findings.slice(1)) t.equal(each.cause, null, `${manner}, seed ${one}: ${again}`)
    }
    if (isSample()) continue
    // The seeds are fixed, because in a few histories no kill exposes the mistake, and 30 histories are too few to
    // measure a rate.
    const red = Array.from({ length: sampleSize }, (_, one) => verdictOn(manner, expect, one)).filter(
      (each) => !each.passed,
    )
    t.ok(red.length >= sampleSize * 0.9, `${manner}: ${red.length} of ${sampleSize} are red`)
  }
  t.end()
})

t.test('the report explains a finding, and events round-trip through JSON', (t) => {
  const events = eventsOf('commit, send', 'at-least-once', 3)
  t.strictSame(
    events.map((event) => parseApplicationEvent(JSON.stringify(event))),
    events,
  )
  t.equal(parseApplicationEvent('{"e":"commit","t":1}'), undefined)
  const verdict = verdictOn('commit, send', 'at-least-once', 3)
  assertMatch(t, totalsText(verdict), /^orders 400 → invoices \d+$/)
  const text = findingLines(verdict, undefined).join('\n')
  assertMatch(t, text, /^RED {2}Missing output for id \d+ \(orders\/0 @\d+\).*\.\n/)
  assertMatch(t, text, /offset \d+ of orders\/0 was committed, which is past the record\n.* billing\.js was killed/)
  assertMatch(t, text, /Fix: Commit an offset after its record is processed/)
  t.end()
})
