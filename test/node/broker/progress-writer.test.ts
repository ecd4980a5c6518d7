/** Tests when the progress writer of a share partition confirms a change. */
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { ProgressWriter } from '../../../lib/node/broker/share/progress-writer.ts'
import { until } from '../../support/waiting.ts'

t.test('a change that is made during a write is confirmed only by the next write', async (t) => {
  const writes: ((result: { error: string }) => void)[] = []
  const owner = { snapshot: () => ({ state: { startOffset: 0 }, onStored: () => undefined }) }
  const deps = { router: { call: () => new Promise((resolve) => writes.push(resolve)) }, clock: { monotonic: () => 0 } }
  const writer = new ProgressWriter({ groupId: 'workers', topicId: 'jobs', partition: 0 }, owner, deps)
  const confirmed: string[] = []
  const change = (name: string): void => {
    writer.changed()
    void writer.stored().then((error) => confirmed.push(`${name}: ${error}`))
  }
  change('first')
  await until('the first write', () => writes.length === 1)
  change('second')
  writes[0]?.({ error: 'NONE' })
  await until('the second write', () => writes.length === 2)
  await setImmediate()
  t.strictSame(confirmed, ['first: NONE'])
  writes[1]?.({ error: 'NONE' })
  await until('the second confirmation', () => confirmed.length === 2)
  t.strictSame(confirmed, ['first: NONE', 'second: NONE'])
})
