/** Checks that the scripts for released versions keep their exit codes and values. */
import t from 'tap'
import { runCommand } from '../../support/commands.ts'
import { playScripts } from './scripts.ts'

t.test('released scripts keep working', async (t) => {
  for (const { name, actual, expected } of await playScripts(runCommand)) t.equal(actual, expected, name)
})
