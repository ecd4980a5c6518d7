/** The index writer groups and numbers its commits, and a startup detects missing commits. */
import assert from 'node:assert/strict'
import t from 'tap'
import { type Database, openMemory, type Operation } from '../../../storage/leveldb/database.ts'
import { emptyManifest, formatOf, IndexWriter, readManifest } from '../../../storage/index/index-writer.ts'
import { keyPart, table, tableKey } from '../../../storage/leveldb/keys.ts'
import { encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { CallTrace, fullError, settle } from '../call-trace.ts'
import { corruptRecord } from '../leveldb/databases.ts'

const closed = new StorageError('closed', 'closed')
const nameOf = ({ key }: Operation) => key.toString('latin1', 0, 1) + (key.length > 1 ? keyPart(key, 0) : '')

function tracedWriter() {
  const trace = new CallTrace()
  const write: Database['write'] = (operations, sync) =>
    trace.call(`${sync ? 'flush' : 'write'} ${operations.map(nameOf).join(' ')}`)
  const writer = new IndexWriter({ write } as Database, emptyManifest, 1000, ({ kind }) => trace.note(kind))
  writer.onCommit((number) => trace.note(`commit ${number}`))
  const commit = (log: number): void =>
    void writer
      .commit([{ type: 'del', key: tableKey(table.log, log) }], (old) => ({ ...old, nextLog: old.nextLog * 10 + log }))
      .then(
        () => trace.note(`stored ${log}`),
        () => trace.note(`rejected ${log}`),
      )
  return { writer, trace, commit, calls: () => settle().then(() => trace.take()) }
}

t.test('commits that wait together are flushed together, in call order', async (t) => {
  const { writer, trace, commit, calls } = tracedWriter()
  const finish = trace.hold('flush')
  writer.resume()
  commit(1)
  t.strictSame(await calls(), ['flush L1 C1 H', '...'])
  for (const log of [2, 3]) commit(log)
  const settled = writer.settled().then(() => writer.manifest)
  t.strictSame([await calls(), writer.manifest], [['...'], emptyManifest])
  finish()
  t.strictSame(await settled, { ...emptyManifest, commit: 2, nextLog: 1123 })
  t.strictSame(await calls(), [
    'commit 1',
    'flush L2 L3 C2 H',
    'stored 1 during flush L2 L3 C2 H',
    'commit 2',
    'stored 2',
    'stored 3',
  ])
})

t.test('a failed commit is written again under the same number when the writer resumes', async (t) => {
  const { writer, trace, commit, calls } = tracedWriter()
  trace.fail('flush', fullError)
  commit(1)
  t.strictSame(await calls(), ['flush L1 C1 H', 'full'])
  commit(2)
  t.strictSame(await calls(), [])
  writer.resume()
  t.strictSame(await calls(), ['flush L1 L2 C1 H', 'commit 1', 'stored 1', 'stored 2'])
})

t.test('stopping rejects the pending commits, later commits, and a commit that then fails', async (t) => {
  const { writer, trace, commit, calls } = tracedWriter()
  const finish = trace.hold('flush')
  trace.fail('flush', fullError)
  commit(1)
  await calls()
  commit(2)
  writer.stop(closed)
  commit(3)
  t.strictSame(await calls(), ['rejected 2 during flush L1 C1 H', 'rejected 3 during flush L1 C1 H', '...'])
  finish()
  t.strictSame(await calls(), ['full', 'rejected 1'])
})

t.test(
  'commit entries are deleted 64 or more at a time, once over four memtables were written after them',
  async (t) => {
    await checkCombinations(t, { inherited: [0, 10, 100] }, async ({ inherited }) => {
      const deleted: string[] = []
      const write: Database['write'] = async (operations) =>
        void deleted.push(...operations.filter(({ type }) => type === 'del').map(nameOf))
      const manifest = { ...emptyManifest, firstCommit: 501, commit: 500 + inherited }
      const writer = new IndexWriter({ write } as Database, manifest, 500, assert.ifError)
      let first = 501
      for (const count of range(0, 160)) {
        // Each commit counts as 100 bytes, including an overhead of 64 bytes, so four memtables hold 20 commits.
        await writer.commit([{ type: 'put', key: tableKey(table.log, 1), value: Buffer.alloc(27) }])
        const oldestNeeded = count > 20 ? 501 + inherited + count - 21 : first
        const expected = oldestNeeded - first >= 64 ? range(first, oldestNeeded) : []
        first += expected.length
        assert.deepEqual([deleted.splice(0), writer.manifest.firstCommit], [expected.map((n) => `C${n}`), first])
      }
      assert.ok(first >= 501 + 128)
    })
  },
)

t.test('the manifest is accepted only with exactly its commit entries', async (t) => {
  const choices = { commit: range(1, 7), change: ['missing', 'corrupt', 'added'] } as const
  await checkCombinations(t, choices, async ({ commit, change }) => {
    const database = await openMemory()
    const writer = new IndexWriter(database, { ...emptyManifest, firstCommit: 2, commit: 1 }, 1000, assert.ifError)
    for (let i = 0; i < 3; i++) await writer.commit([])
    const key = tableKey(table.commit, commit)
    if (change !== 'added') await corruptRecord(database, key, change)
    else await database.write([{ type: 'put', key, value: encodeValue(key, Buffer.alloc(0)) }], true)
    const isKept = commit >= 2 && commit <= 4
    const isCorrupt = { missing: isKept, corrupt: commit >= 2, added: commit > 4 }[change]
    const reading = readManifest(database, 'index')
    if (!isCorrupt) return assert.deepEqual(await reading, writer.manifest)
    const isGap = change === 'missing' && commit < 4
    await assert.rejects(reading, { kind: 'corrupt', message: isGap ? /commits \d to \d are missing/ : /damaged/ })
  })
})

t.test('a database without a manifest must be empty', async (t) => {
  const database = await openMemory()
  t.equal(await readManifest(database, 'index'), undefined)
  await database.write([{ type: 'put', key: tableKey(table.log, 1), value: Buffer.alloc(1) }], true)
  const scans = t.capture(database, 'scan', database.scan)
  await assertRejects(t, readManifest(database, 'index'), { kind: 'corrupt', message: /manifest is missing/ })
  t.equal(scans().at(-1)?.args[1], true, 'the check reads only keys')
})

t.test('a store writes format 4 once its manifest has the position of the switch', async (t) => {
  t.strictSame([formatOf(emptyManifest), formatOf({ ...emptyManifest, segmentsFrom: 0 })], [3, 4])
})
