/** Tests which files the quick tier and the shards select. */
import t from 'tap'
import { testFiles, testNames } from '../../../bin/build/test-names.js'
import { runsOfShard } from './durations.ts'
import { groupFiles } from './grouping.ts'
import samples from './samples.json' with { type: 'json' }

t.test('the samples name only tests that exist', async (t) => {
  const all = testNames(testFiles())
  t.strictSame(
    Object.keys(samples).filter((name) => !all.includes(name)),
    [],
  )
})

t.test('a sample runs in the shared process of its component, even without other files', async (t) => {
  const sample = 'schema/properties.long'
  t.strictSame(groupFiles([], [sample]), [{ name: 'schema', files: [sample] }])
})

t.test('the shards have similar durations, and each run is in exactly one of them', async (t) => {
  const runs = ['short', 'longest', 'medium', 'unknown', 'long'].map((name) => ({ name }))
  const seconds = { longest: 100, long: 60, medium: 50, short: 10 }
  const shards = (count) =>
    Array.from({ length: count }, (_, index) =>
      runsOfShard(runs, { number: index + 1, count }, seconds).map(({ name }) => name),
    )
  t.strictSame(shards(1), [['longest', 'long', 'medium', 'short', 'unknown']])
  t.strictSame(shards(2), [
    ['longest', 'short', 'unknown'],
    ['long', 'medium'],
  ])
})
