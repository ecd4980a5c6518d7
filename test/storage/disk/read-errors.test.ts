/** Tests that unreadable data counts as corrupt, but is still there when the disk recovers. */
import fs from 'node:fs'
import t from 'tap'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { systemError } from '../call-trace.ts'
import { appendOne, drain, openTestStore, partition, readAll, temporaryDirectory } from '../stores.ts'
import { replaceBuiltins } from './builtins.ts'

for (const folder of ['journal', 'segments'])
  t.test(`a read error in ${folder} is retried, and then reported as corruption`, async (t) => {
    const directory = temporaryDirectory()
    const first = await openTestStore(directory, { defersDrain: folder === 'journal' })
    await appendOne(await first.logs.open(partition(1)))
    await drain(first)
    await first.close()
    const store = await openTestStore(directory, { defersDrain: true })
    t.teardown(() => store.close())
    const log = await store.logs.open(partition(1))
    let failures = Infinity
    replaceBuiltins(t, fs, ({ readv }) => ({
      readv: (descriptor, parts, position, done) =>
        failures-- > 0 ? setImmediate(() => done(systemError('EIO'))) : readv(descriptor, parts, position, done),
    }))
    await assertRejects(t, readAll(log), { kind: 'corrupt' })
    assertMatch(t, store.layout().unreadableFile, new RegExp(folder))
    failures = 1
    t.strictSame([(await readAll(log)).length, log.isDamaged], [1, false])
  })

t.test('a bad sector affects only its own log, and the drain continues once that log is emptied', async (t) => {
  const store = await openTestStore(temporaryDirectory(), { tailCacheBytes: 0 })
  t.teardown(() => store.close())
  const [bad, intact] = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
  const reported = new Set<unknown>()
  store.logs.onUnreadable((topicPartition) => reported.add(topicPartition))
  for (const log of [intact, bad, bad, bad, intact]) await appendOne(log)
  const expected = (await readAll(intact)).map((batch) => Buffer.from(batch))
  const sector = Buffer.from((await readAll(bad))[2])
  replaceBuiltins(t, fs, ({ readv }) => ({
    readv: (descriptor, parts, position, done) =>
      readv(descriptor, parts, position, (error, count) =>
        done(Buffer.concat(parts).includes(sector) ? systemError('EIO') : error, count),
      ),
  }))
  const [batches] = await Promise.all([readAll(intact), assertRejects(t, readAll(bad), { kind: 'corrupt' })])
  t.strictSame(batches, expected)
  await drain(store)
  t.strictSame([[...reported], store.layout().segmentBytes], [[partition(1)], intact.sizeBytes])
  assertMatch(t, store.layout().drainProblem, /cannot read/)
  await bad.resetTo(0)
  await drain(store)
  t.strictSame([store.layout().drainProblem, (await readAll(intact)).length], [undefined, 2])
})
