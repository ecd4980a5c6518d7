/** Injects each kind of fault at every disk operation of a few histories. Histories with an even seed migrate. */
import t from 'tap'
import { chooseSeed, isSample, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { faults, History } from './history.ts'

const [first, count] = [chooseSeed(), rounds(2)]
t.setTimeout(count * 600_000)

for (let seed = first; seed < first + count; seed++) {
  t.test(`no fault loses or resurrects records: ${repeatRoundCommand(seed)}`, async (t) => {
    const undisturbed = new History(seed)
    await undisturbed.run('kill', Infinity)
    const { operations } = undisturbed
    const expected = ['create', 'write', 'sync', 'sync names', 'remove'].flatMap((name) => [
      `journal ${name}`,
      `segments ${name}`,
    ])
    t.strictSame(
      expected.filter((name) => !operations.includes(name)),
      [],
      `the history has ${operations.length} operations of all kinds`,
    )
    for (const fault of faults) {
      const failures: string[] = []
      const step = isSample() ? Math.ceil(operations.length / 3) : 1
      for (let at = step >> 1; at < operations.length && failures.length < 3; at += step)
        await new History(seed)
          .run(fault, at)
          .catch((error) => failures.push(`${operations[at]} ${at}: ${error.stack}`))
      t.strictSame(failures, [], fault)
    }
  })
}
