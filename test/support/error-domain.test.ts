/** An uncaught error must never let a test file pass. */
import t from 'tap'
import { runChild } from './children.ts'

for (const kind of ['exception', 'rejection'])
  for (const time of ['during', 'after'])
    t.test(`an uncaught ${kind} ${time} a test fails the file, and the teardown runs`, async (t) => {
      const fixture = 'dist-test/support/uncaught-errors.fixture.js'
      const { code, stdout, stderr } = await runChild(process.execPath, [fixture, kind, time])
      t.strictSame(
        [code === 0, (stdout + stderr).includes('planted error'), stderr.includes('torn down')],
        [false, true, true],
      )
      t.strictSame(stdout.match(/^(not )?ok \d - (first|second)/gm), [
        'ok 1 - first',
        `${time === 'during' ? 'not ' : ''}ok 2 - second`,
      ])
    })
