import t from 'tap'
import { plainConfigValue } from '../../../../lib/common/config-value.ts'
import { parseTime } from '../../../../lib/common/time-text.ts'
import { parseDelay, parseSkew, parseTimeLimit } from '../../../../lib/tools/chaos/fault-values.ts'
import { milliseconds, seconds } from '../../../../lib/tools/cli/shared/parsers.ts'
import { configNumber, durationMs } from '../../../../lib/tools/common/values.ts'
import { milliseconds as streamMs } from '../../../../lib/tools/streams/duration.ts'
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

t.test('every reader of durations accepts the same spellings', async (t) => {
  const readers = {
    'a flag in seconds': (text) => seconds(text) * 1000,
    'a flag in milliseconds': milliseconds,
    'a flag with a unit': durationMs,
    '--for': (text) => parseTimeLimit('--for', text),
    '--delay': parseDelay,
    'a skew': parseSkew,
    'an age': (text) => -parseTime(text, 0),
    'a config in a command': (text) => Number(plainConfigValue('retention.ms', text)),
    'a config in a file': (text) => configNumber('retention.ms', text),
    'a window': streamMs,
  }
  const spellings = ['3000ms', '3s', '3 s', '3sec', '3 seconds', '0.05m', '0.05min', 'PT3S', 'PT0M3.0S']
  for (const [name, read] of Object.entries(readers))
    t.strictSame(new Set(spellings.map((text) => read(text))), new Set([3000]), name)
})
