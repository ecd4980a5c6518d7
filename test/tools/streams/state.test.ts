/**
 * The on-disk state must behave like a plain map regardless of when commits happen, and must be restored after it is
 * lost.
 */
import { join } from 'node:path'
import t from 'tap'
import { deleteRecords } from '../../../lib/client/admin/topics.ts'
import { Admin } from '../../../lib/client/api/admin.ts'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { Outbox } from '../../../lib/tools/streams/core/outbox.ts'
import type { OutputRecord, StateEntry, Store } from '../../../lib/tools/streams/core/types.ts'
import { program } from '../../../lib/tools/streams/program.ts'
import { ReversibleState } from '../../../lib/tools/streams/core/reversible-state.ts'
import { ChangelogReader } from '../../../lib/tools/streams/state/changelog-reader.ts'
import { StateDatabase } from '../../../lib/tools/streams/state/state-database.ts'
import { CacheBudget, TaskState } from '../../../lib/tools/streams/state/task-state.ts'
import type { RunOptions } from '../../../lib/tools/streams/worker/run.ts'
import { Standbys } from '../../../lib/tools/streams/worker/standbys.ts'
import type { TaskDeps } from '../../../lib/tools/streams/worker/task-opener.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { until, within } from '../../support/waiting.ts'

const textOf = (entries: readonly StateEntry[]): readonly string[] =>
  entries.map(({ bucket, key, value }) => `${bucket} ${key} ${String(value)}`)

t.test('the state store behaves like a map under random changes, commits and restarts', async (t) => {
  const random = seeded(chooseSeed())
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const stores: readonly Store[] = [{ name: 'sums', changelog: 'sums-changelog', isTable: false, isJoined: false }]
  let database = await StateDatabase.openFree(folder, systemClock, systemRandom)
  const { id } = database
  // The cache is so small that most entries are read from disk.
  const open = (): Promise<TaskState> => TaskState.open(database, stores, 1, new CacheBudget(2000))
  let state = await open()
  const model = new Map<number, Map<string, string>>()
  let committing: ReturnType<TaskState['take']> | undefined
  const commit = async (): Promise<void> => {
    committing ??= state.take()
    await database.write(
      committing.flatMap(({ operations }) => operations),
      [],
    )
    state.written()
    committing = undefined
  }
  for (let step = 0; step < 5000; step++) {
    const [bucket, key] = [random.below(6), `${['k', '\uDC80', 'é'][random.below(3)]}${random.below(10)}`]
    const expectedBucket = model.get(bucket)
    switch (random.below(9)) {
      case 0:
      case 1:
      case 2:
        state.put('sums', bucket, key, String(step))
        model.set(bucket, new Map(expectedBucket).set(key, String(step)))
        break
      case 3:
        state.delete('sums', bucket, key)
        expectedBucket?.delete(key)
        break
      case 4: {
        const [from, to] = [random.below(4), random.below(9) === 0 ? 1e18 : 2 + random.below(5)]
        let actual = state.range('sums', from, to)
        if (actual === undefined) {
          const loading = state.loaded()
          if (random.below(2) === 0) await commit()
          await loading
          actual = state.range('sums', from, to)
        }
        const expected = [...model]
          .filter(([number]) => number >= from && number < to)
          .flatMap(([number, entries]) =>
            Array.from(entries, ([name, value]) => ({ bucket: number, key: name, value })),
          )
          .sort((a, b) => a.bucket - b.bucket || (a.key < b.key ? -1 : 1))
        if (textOf(actual ?? []).join() !== textOf(expected).join()) {
          t.strictSame(textOf(actual ?? []), textOf(expected), `range [${from}, ${to}) in step ${step}`)
          return database.close()
        }
        break
      }
      case 5:
        if (random.below(4) === 0) await commit()
        else if (random.below(3) === 0) committing ??= state.take()
        break
      case 6:
        if (random.below(100) > 0) break
        await commit()
        await commit()
        await database.close()
        database = await StateDatabase.openFree(folder, systemClock, systemRandom)
        state = await open()
        break
      case 7: {
        const attempt = new ReversibleState(state)
        attempt.begin()
        for (const changedKey of [key, `k${random.below(30)}`, key])
          if (random.below(2) === 0) attempt.put('sums', bucket, changedKey, 'undone')
          else attempt.delete('sums', bucket, changedKey)
        attempt.undo()
        break
      }
      default: {
        const value = state.get('sums', bucket, key)
        if ((value === undefined ? undefined : String(value)) === expectedBucket?.get(key)) break
        t.equal(String(value), expectedBucket?.get(key), `${bucket} ${key} in step ${step}`)
        return database.close()
      }
    }
  }
  t.equal(database.id, id, 'the database keeps its id')
  await database.close()
})

t.test('restores state from disk, from a standby or from the changelog', async (t) => {
  const partitions = 2
  await using cluster = await createCluster({ topics: { lines: { partitions }, counts: {} } })
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const words = program('words', { idleAfter: false })
  words
    .stream('lines', text)
    .flatMap((line) => line.split(' '))
    .keyBy('word', (word) => word)
    .count()
    .to('counts', json())

  const start = async (name: string, options: RunOptions = {}) => {
    const messages: string[] = []
    const ended = new AbortController()
    const running = words.run({
      ...options,
      bootstrapServers: cluster.bootstrap,
      stateDir: join(folder, name),
      signal: ended.signal,
      onMessage: (message) => messages.push(message),
    })
    /** Waits until the process has all tasks, and returns the number of changes that it restored. */
    const restored = (): Promise<number> =>
      until(`${name} has all tasks`, () => {
        const match = messages.map((message) => /^Running 4 of 4 tasks\. Restored (\d+)/.exec(message)).find(Boolean)
        return match ? Number(match[1]) : undefined
      })
    const stop = async (): Promise<void> => {
      ended.abort()
      await running
    }
    return { messages, restored, stop }
  }
  /** Expires the sessions of stopped processes, so that other processes can take over. */
  const endSessions = (): Promise<void> => cluster.advance('15s')

  const producer = new Producer({ bootstrapServers: cluster.bootstrap })
  const lines = Array.from({ length: 100 }, (_, index) => ({ value: `a b${index}`, partition: index % partitions }))
  await producer.send('lines', lines)
  await producer.close()
  const first = await start('a')
  t.equal(await first.restored(), 0, 'the first run has nothing to restore')
  const admin = new Admin({ bootstrapServers: cluster.bootstrap })
  await until('all words are counted', async () => {
    const [end] = await admin.listOffsets([{ topic: 'counts', partition: 0 }], 'latest')
    return (end?.nextOffset ?? 0) >= 2 * lines.length
  })
  await admin.close()
  await first.stop()
  const again = await start('a')
  t.equal(await again.restored(), 0, 'a restart uses the state on disk')
  await again.stop()

  await endSessions()
  const other = await start('b')
  t.ok((await other.restored()) >= 100, 'a new process restores from the changelog')
  await other.stop()
  const database = await StateDatabase.openFree(join(folder, 'b', 'words'), systemClock, systemRandom)
  const store: Store = { name: 'word-count', changelog: 'words-word-count-changelog', isTable: false, isJoined: false }
  for (let partition = 0; partition < partitions; partition++) {
    const position = database.position({ store, partition })
    if (position !== undefined) await database.write([], [{ store, partition, ...position, at: 0 }])
  }
  await database.close()
  const old = await start('b')
  t.ok((await old.restored()) >= 100, 'state that may have missed tombstones is restored from the changelog')

  const standby = await start('c', { standby: true })
  await until('both processes have tasks', () =>
    standby.messages.some((message) => /^Running [1-4] of 4/.test(message)),
  )
  await old.stop()
  await endSessions()
  t.equal(await standby.restored(), 0, 'a standby has nothing to restore')
  await standby.stop()
})

t.test('restores a table whose records are deleted during the restore', async (t) => {
  await using cluster = await createCluster({ topics: { rows: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await using producer = new Producer({ ...client, key: text })
  await producer.send(
    'rows',
    Array.from({ length: 10 }, (_, index) => ({ key: `${index}`, value: 'x' })),
  )
  const connection = openCluster({ ...client, clientId: 'test' })
  const database = await StateDatabase.openFree(folder, systemClock, systemRandom)
  const clear = database.clear.bind(database)
  // `clear` is called after the reader has fetched the log start offset and before it reads from there.
  database.clear = async (target) => {
    await clear(target)
    await deleteRecords(connection, 'rows', 0, 4, 10_000)
  }
  const changelogs = new ChangelogReader(connection, database, (error) => t.fail(String(error)))
  const store: Store = { name: 'rows', changelog: 'rows', isTable: true, isJoined: false }
  await within('the remaining records are restored', changelogs.restore({ store, partition: 0 }))
  const state = await TaskState.open(database, [store], 0, new CacheBudget(1e6))
  t.strictSame(
    ['3', '4', '9'].map((key) => state.get('rows', 0, key)?.toString()),
    [undefined, 'x', 'x'],
  )
  changelogs.close()
  connection.close()
  await database.close()
})

t.test('stops following standby tables once the changelog reader is closed', async (t) => {
  const deps = {
    plan: {
      program: 'rows',
      parts: [{ stores: [{ name: 'rows', changelog: 'rows', isTable: true, isJoined: false }], partitions: 1 }],
    },
    cluster: { delay: () => Promise.resolve() },
    changelogs: { isClosed: true },
  }
  await new Standbys(deps as unknown as TaskDeps, (error) => t.fail(error.message)).followTables()
})

t.test('the output buffer returns records unchanged, and omits records removed by truncate()', (t) => {
  const outbox = new Outbox()
  const header = [['h', 'x']] as const
  const records: readonly OutputRecord[] = [
    { topic: 'a', partition: undefined, key: 'é', value: Buffer.from('1'), timestamp: 5, headers: [] },
    { topic: 'a', partition: 2, key: null, value: null, timestamp: 1.7e12, headers: header },
    { topic: 'b', partition: 0, key: Buffer.alloc(0), value: Buffer.alloc(0), timestamp: 0, headers: header },
    { topic: 'b', partition: 0, key: Buffer.alloc(40_000, 'k'), value: Buffer.from('2'), timestamp: 0, headers: [] },
  ]
  for (const record of records) {
    outbox.push(record)
    const { sizeBytes } = outbox
    outbox.push({ topic: 'c', partition: 1, key: 'x', value: null, timestamp: 1, headers: [] })
    outbox.truncate(sizeBytes)
  }
  t.strictSame(
    [...outbox],
    records.map((record) => ({ ...record, key: record.key && Buffer.from(record.key) })),
  )
  t.end()
})
