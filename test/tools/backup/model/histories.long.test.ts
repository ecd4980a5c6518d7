/** Tests in random histories that every listed backup restores to what the cluster had, except for its gaps. */
import t from 'tap'
import { keepProcessAlive } from '../../../../lib/common/system-deps.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { History } from './history.ts'
import { startOn } from './node.ts'

const count = rounds(20)
t.teardown(keepProcessAlive())

t.test(`every listed backup of ${count} histories restores exactly`, async (t) => {
  const target = await startOn()
  t.teardown(() => target.stop())
  const events = new Map<string, number>()
  for (let seed = chooseSeed(); seed < chooseSeed() + count; seed++) {
    const history = new History(seeded(seed), target)
    await history.run(24, seed % 2 === 0 ? 1 : 2).catch((cause) => {
      throw new Error(`Repeat it with: ${repeatRoundCommand(seed)}\nSteps: ${history.trace.join(' ')}\n${cause.stack}`)
    })
    for (const event of history.trace.map((step) => step.replace(/ \d+/, '')))
      events.set(event, (events.get(event) ?? 0) + 1)
  }
  t.comment(Array.from(events, ([event, times]) => `${event} ${times}`).join(', '))
  const required =
    count < 10
      ? ['(restore)']
      : [
          '(restore)',
          '(interrupted)',
          '(compacted since the copy)',
          'undoMistake',
          'wipe',
          '(unreadable)',
          '(offline)',
          '(filled)',
        ]
  t.strictSame(
    required.filter((event) => !events.has(event)),
    [],
    'the histories include the difficult cases',
  )
})
