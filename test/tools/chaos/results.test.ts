/** Tests how the successive outputs of the `--result` command are counted. */
import t from 'tap'
import { ApplicationRecorder } from '../../../lib/tools/chaos/application/recorder.ts'
import { Results } from '../../../lib/tools/chaos/application/results.ts'
import { VirtualClock } from '../../support/clock.ts'

const recorder = new ApplicationRecorder(new VirtualClock(), () => undefined)
recorder.add({ e: 'application', out: [], hasCommand: true })
const results = new Results({}, recorder, 0)
const lineOf = (id: string): string => `row ${1_000_000_000 + Number(id)}`
for (const id of '123') results.onSend({ id, serial: 1_000_000_000 + Number(id), key: null }, 0)

for (const [printed, counted, situation] of [
  ['12', '12', 'the first lines'],
  ['123', '123', 'an appended line'],
  ['321', '123', 'the same lines in another order'],
  ['3', '123', 'deleted lines'],
  ['3212', '1223', 'lines that return, and a duplicate'],
]) {
  results.takeLines(printed.split('').map(lineOf), 0)
  const ids = [...recorder.seen.rows].flatMap(([id, times]) => times.map(() => id))
  t.strictSame([results.printedIds.join(''), ids.join('')], [printed, counted], situation)
}
