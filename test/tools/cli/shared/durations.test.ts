import t from 'tap'
import { allCommands } from './command-tree.ts'

const options = allCommands().flatMap(({ name, options: all }) => all.map((option) => ({ name, option })))

for (const [unit, expected] of [
  ['seconds', [90, 0.5, 120, 60, 'InvalidValue', 'InvalidValue', 'InvalidValue']],
  ['ms', [90, 500, 120_000, 60_000, 'InvalidValue', 'InvalidValue', 'InvalidValue']],
])
  t.test(`every flag in ${unit} accepts a plain number and units`, async (t) => {
    const selected = options.filter(({ option }) => new RegExp(`[<[]${unit}[>\\]]`).test(option.flags))
    t.not(selected.length, 0)
    for (const { name, option } of selected) {
      const parsed = ['90', '500ms', '2m', 'PT1M', '0s', '5x', ''].map((text) => {
        try {
          return option.parseArg(text)
        } catch (error) {
          return error.name
        }
      })
      t.strictSame(parsed, expected, `${name} ${option.long}`)
    }
  })
