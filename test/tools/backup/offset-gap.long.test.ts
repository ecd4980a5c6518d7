/** Tests the searches from the end of a log that a restore has extended with `--offset-gap`. */
import t from 'tap'
import { ReadableEnds } from '../../../lib/client/admin/readable-ends.ts'
import { backUp, fill, newLocation, rangesOf, start } from './support.ts'

t.test('backward searches find the last records before an offset gap', async (t) => {
  const [{ client, producer, json, run }, location] = await Promise.all([
    start(t, { topics: { a: { partitions: 1 } } }),
    newLocation(t),
  ])
  // The search for a readable end gives up after 32 MB.
  await fill(producer, 'a', 80)
  await backUp(client, location)
  await json(`restore ${location} --rename a=b --offset-gap 1000000000000`)
  t.equal((await run('consume b --from -3 --exit-at-end --format %o,')).out.split('\n')[0].slice(0, 9), '77,78,79,')
  const [{ to: end }] = await rangesOf(client, 'b')
  const ends = await new ReadableEnds(client).find([{ topic: 'b', partition: 0, from: 0, end }], 60_000)
  t.strictSame([...ends.values()], [80])
})
