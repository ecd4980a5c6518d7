/** Tests that the mutants of `npm run chaos:mutants` still match the sources. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { chaosRunMutants, editsOf } from './mutants.ts'

t.test('the text that each mutant replaces occurs exactly once in its source file', (t) => {
  for (const mutant of chaosRunMutants) {
    for (const { file, find } of editsOf(mutant))
      t.equal(readFileSync(file, 'utf8').split(find).length - 1, 1, `${mutant.name}: ${file}: ${find.trim()}`)
  }
  t.end()
})
