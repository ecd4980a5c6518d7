/** The mutants of `npm run chaos:mutants` still match the sources. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { programMutants } from './mutants.ts'

t.test('each text to replace occurs once', (t) => {
  for (const { name, file, edits } of programMutants) {
    const text = readFileSync(file, 'utf8')
    for (const [find] of edits) t.equal(text.split(find).length - 1, 1, `${name}: ${file}: ${find.trim()}`)
  }
  t.end()
})
