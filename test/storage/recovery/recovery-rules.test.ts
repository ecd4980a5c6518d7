/** Tests what a store concludes from missing or corrupt data at startup, and how it handles full and slow disks. */
import { deepStrictEqual } from 'node:assert'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { crc32c } from '../../../lib/common/crc32c.ts'
import { storedCrc } from '../../../lib/common/record-batch.ts'
import { FullDiskRecovery } from '../../../storage/store/full-disk-recovery.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { entryBytes, entryKind, firstPosition } from '../../../storage/journal/entry.ts'
import { Journal } from '../../../storage/journal/journal.ts'
import { LogState, unknownEnd } from '../../../storage/log/log-state.ts'
import { batchKey } from '../../../storage/old-formats/format-2/entry-keys.ts'
import { readProgress } from '../../../storage/old-formats/format-2/progress-file.ts'
import { RecentEntries } from '../../../storage/old-formats/format-2/recent-entries.ts'
import { detectDataLoss } from '../../../storage/recovery/data-loss.ts'
import { ReferencedBatches } from '../../../storage/recovery/referenced-batches.ts'
import { replay } from '../../../storage/recovery/replay.ts'
import { encodeReference } from '../../../storage/segment-files/reference.ts'
import { StorageError } from '../../../storage/types.ts'
import { oldEntries } from '../../../storage/old-formats/format-2/old-entries.ts'
import { assertRejects } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { CachedDisk } from '../../support/page-cache.ts'
import { range } from '../../support/range.ts'
import { seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { emptyPages, keepingLogger, partition, temporaryDirectory } from '../stores.ts'

const pages = await emptyPages()

/** Creates a log with `batches` batches of `count` records, which is saved up to journal position 100. */
function logOf(number, batches, count = 1) {
  const state = new LogState(partition(number), number, 0, pages)
  for (const i of range(batches)) state.append(tinyBatch({ base: i * count, count }), 101 - batches + i)
  return state
}

const lostOffsets = ({ lostRanges }) =>
  range(12).filter((at) => lostRanges.some(({ from, to }) => from <= at && at < to))

t.test('an offset is lost from its first report until a deletion removes it', async (t) => {
  const spans = [0, 2, 3].flatMap((from) => [2, 3, 5].map((to) => [from, to]))
  await checkCombinations(t, { first: spans, second: spans, start: [0, 2, 3, 4] }, ({ first, second, start }) => {
    const state = logOf(1, 6)
    const kept = (...lost) => range(8).filter((at) => at >= start && lost.some(([from, to]) => from <= at && at < to))
    state.lose(...first)
    state.raiseStart(start)
    deepStrictEqual(state.lostRanges.length > 0, kept(first).length > 0)
    deepStrictEqual(state.lose(...second), kept(first, second).length > kept(first).length)
    deepStrictEqual(
      lostOffsets(state).filter((at) => at >= start),
      kept(first, second),
    )
  })
})

const scanned = (kind, fields = {}, status = 'entry') => ({
  kind: status,
  entry: { kind: entryKind[kind] ?? 99, log: 1, offset: 4, position: 200, value: Buffer.alloc(0), ...fields },
})
const batchAt = (offset, position) => scanned('batch', { offset, position, value: tinyBatch({ base: offset }) })
const gap = { kind: 'gap', position: 150, to: 160 }
const uncertainEnd = [{ from: 4, to: unknownEnd }]

/** Replays entries over logs 1 and 2, which end at offset 4. Log 3 is being deleted, and log 4 is gone. */
async function replayed(entries, manifest = {}, highWatermarks = new Map()) {
  const logs = new Map([1, 2, 3].map((number) => [number, logOf(number, 2, 2)]))
  logs.get(3).dropped = true
  const source = {
    manifest: { applied: 50, nextLog: 5, lostSteps: false, commit: 7, ...manifest },
    pages,
    logger: keepingLogger(),
    findMissing() {},
  }
  const result = await replay(source, { logs, gone: new Set([4]), highWatermarks }, entries)
  const lost = [1, 2].map((number) => logs.get(number).lostRanges)
  return { ...result, lost, changed: [...result.changed].map(({ number }) => number) }
}

t.test('a corrupt batch damages only its own log, and a corrupt marker makes every log end uncertain', async (t) => {
  const choices = { kind: Object.keys(entryKind), log: [1, 3, 9], position: [100, 101], offset: [4, 6] }
  await checkCombinations(t, choices, async ({ kind, ...entry }) => {
    const { lost, lostEntries, changed, hasLoss, end } = await replayed([scanned(kind, entry, 'damaged')])
    const isBatch = ['batch', 'reference'].includes(kind) && entry.log !== 9
    let expected = [[[], []], false, []]
    if (!isBatch && kind !== 'staged') expected = [[uncertainEnd, uncertainEnd], true, [1, 2]]
    if (isBatch && entry.log === 1 && entry.position > 100)
      expected = [[[{ from: 4, to: entry.offset + 1 }], []], false, [1]]
    deepStrictEqual([lost, lostEntries, changed], expected)
    deepStrictEqual([hasLoss, end], [changed.length > 0, entry.position + entryBytes(0)])
  })
})

t.test('skipped offsets are lost only if they directly follow missing or corrupt entries', async (t) => {
  const damage = { none: [], gap: [gap], batch: [scanned('batch', { position: 150 }, 'damaged')] }
  await checkCombinations(t, { before: Object.keys(damage), gapAfter: booleans }, async ({ before, gapAfter }) => {
    const { lost } = await replayed([...damage[before], batchAt(6, 200), batchAt(9, 300), ...(gapAfter ? [gap] : [])])
    deepStrictEqual(lostOffsets({ lostRanges: lost[0] }), [
      ...(before === 'none' ? [] : [4, 5]),
      ...(gapAfter ? [10, 11] : []),
    ])
    deepStrictEqual(lost[1], before === 'gap' || gapAfter ? uncertainEnd : [])
  })
})

t.test('an intact entry that does not fit its log reveals a loss, unless it is obsolete', async (t) => {
  const replace = (from, endOffset) =>
    scanned('replace', { value: Object.assign(new IndexPage(from), { endOffset }).pack() })
  const cases = [
    [batchAt(4, 101), [], false],
    [batchAt(3, 100), [], false],
    [batchAt(3, 101), [{ from: 3, to: unknownEnd }], true],
    [replace(0, 2), [], false],
    [replace(1, 4), [{ from: 1, to: 4 }], false],
    [replace(2, 5), [{ from: 2, to: unknownEnd }], true],
    [scanned('ofALaterRelease'), [{ from: 0, to: unknownEnd }], false],
    ...[3, 4, 9].map((log) => [scanned('ofALaterRelease', { log }), [], log === 9]),
  ]
  await checkCombinations(t, { row: cases }, async ({ row: [entry, ranges, isIncomplete] }) => {
    const { lost, lostEntries, hasLoss } = await replayed([entry])
    deepStrictEqual([lost, lostEntries, hasLoss], [[ranges, []], isIncomplete, isIncomplete || ranges.length > 0])
    const deleted = await replayed([entry, scanned('drop', { position: 300 })])
    deepStrictEqual(deleted.hasLoss, isIncomplete, 'the damage of a deleted log does not count')
  })
})

t.test('the index must have every commit in the journal, and a clean close must be the last entry', async (t) => {
  const choices = { kind: ['closed', 'commit'], offset: [6, 7, 8], isLast: booleans }
  await checkCombinations(t, choices, async ({ kind, offset, isLast }) => {
    const result = await replayed([scanned(kind, { offset }), ...(isLast ? [] : [batchAt(4, 300)])]).then(
      ({ closedCleanly }) => closedCleanly,
      (error) => error.kind,
    )
    deepStrictEqual(result, offset === 8 ? 'corrupt' : kind === 'closed' && offset === 7 && isLast)
  })
})

t.test('only lost journal entries explain a missing log, whose number is never reused', async (t) => {
  const choices = { lostSteps: booleans, log: [1, 4, 5, 6], watermarked: [1, 7] }
  await checkCombinations(t, choices, async ({ lostSteps, log, watermarked }) => {
    const create = scanned('create', { log, value: Buffer.from(JSON.stringify(partition(log))) })
    const result = await replayed([create], { lostSteps }, new Map([[watermarked, 1]])).then(
      ({ nextLog, lostLogs, changed }) => [nextLog, lostLogs, changed],
      (error) => error.kind,
    )
    const last = Math.max(4, log, lostSteps ? watermarked : 0)
    const missing = [5, 6, 7].filter((number) => number <= last && number !== log)
    deepStrictEqual(result, missing.length > 0 && !lostSteps ? 'corrupt' : [last + 1, missing, log > 4 ? [log] : []])
  })
})

t.test('logs count as kept only with a proof and without a known loss, and the result is saved', async (t) => {
  const choices = {
    evidence: ['none', 'shortJournal', 'new', 'closed', 'flushed', 'sameBoot'],
    untoldLoss: [undefined, false, true],
    hasLoss: booleans,
    flushesBeforeAck: booleans,
  }
  await checkCombinations(t, choices, async ({ evidence, untoldLoss, hasLoss, flushesBeforeAck }) => {
    const [manifest, commits] = [{ untoldLoss, flushesBeforeAck: evidence === 'flushed' || undefined }, []]
    const writer = { manifest, commit: (_, change) => turn().then(() => commits.push(change(manifest))) }
    const journal = { isOfThisBoot: ['sameBoot', 'shortJournal'].includes(evidence), failedWrites: { journalEnd: 9 } }
    const kept = await detectDataLoss(
      { writer, journal, isComplete: evidence === 'new', flushesBeforeAck },
      { hasLoss, closedCleanly: evidence === 'closed', end: evidence === 'shortJournal' ? 8 : 9 },
    )
    deepStrictEqual(kept, !untoldLoss && !hasLoss && !['none', 'shortJournal'].includes(evidence))
    const isSaved = kept === !untoldLoss && flushesBeforeAck === (evidence === 'flushed')
    deepStrictEqual(commits, isSaved ? [] : [{ flushesBeforeAck, untoldLoss: !kept }])
  })
})

const directBatch = tinyBatch({ base: 4, payload: Buffer.from('abc') })

/** Resolves references into file 1, which has `content`. Copies get the ids from 2 on. */
function referencesInto(content, mode, syncError?: Error) {
  const events = []
  const record = (event) => turn().then(() => void events.push(event))
  let nextId = 2
  const sync = async (id) => {
    await record(`sync ${id}`)
    if (id === 1 && syncError !== undefined) throw syncError
  }
  const segments = {
    open: ({ id }) => ({ sync: () => sync(id) }),
    readSync: (_, target, at) => content.copy(target, 0, at),
    newFile: () => ({ id: nextId++, bytes: 0 }),
    write: ({ id }) => record(`write ${id}`),
    syncNames: (files) => record(`names ${files.map(({ id }) => id).join()}`),
    removeExcess: ({ id, bytes }) => record(`cut ${id} to ${bytes}`),
  }
  const journal = { end: 900, failedWrites: { mark: (end) => events.push(`mark ${end}`) } }
  const references = new ReferencedBatches(journal, segments, { locate: () => content.length }, mode)
  const resolve = (fileOffset = 0, list = []) => {
    const reference = { file: { id: 1, from: 4 }, fileOffset, size: directBatch.length, crc: storedCrc(directBatch) }
    return references.resolve({ files: { list } }, { log: 1, offset: 4, epoch: 0, value: encodeReference(reference) })
  }
  return { references, resolve, events }
}

t.test('a failed fsync of a referenced file is recorded, and is fatal unless the batch is copied', async (t) => {
  await checkCombinations(
    t,
    { mode: ['copy', 'keep'], error: [undefined, new Error('EIO')] },
    async ({ mode, error }) => {
      const { references, resolve, events } = referencesInto(directBatch, mode, error)
      const result = await resolve().catch((thrown) => thrown)
      deepStrictEqual(result, mode === 'keep' ? (error ?? true) : true)
      await references.sync()
      await references.removeCopies()
      const secured = mode === 'copy' ? ['write 2', 'sync 2', 'names 2', 'cut 2 to 0'] : ['names 1']
      deepStrictEqual(events, ['sync 1', ...(error ? ['mark 900'] : []), ...secured])
    },
  )
})

t.test('a reference resolves only to its exact batch, which must continue a file that is kept', async (t) => {
  const flipped = range(directBatch.length).map((at) => directBatch.map((byte, i) => (i === at ? byte ^ 1 : byte)))
  const others = [Buffer.alloc(0), directBatch.subarray(0, -1), tinyBatch({ base: 4, payload: Buffer.from('xyz') })]
  await checkCombinations(t, { content: [...flipped, ...others] }, async ({ content }) => {
    const { resolve, events } = referencesInto(content, 'copy')
    deepStrictEqual([await resolve(), await resolve(), events], [false, false, content.length > 0 ? ['sync 1'] : []])
  })
  await checkCombinations(t, { id: [undefined, 1, 2], bytes: [9, 10, 11] }, async (file) => {
    const { references, resolve } = referencesInto(Buffer.concat([Buffer.alloc(10), directBatch]), 'keep')
    const continues = file.id === 1 && file.bytes === 10
    deepStrictEqual(await resolve(10, file.id === undefined ? [] : [file]), continues)
    deepStrictEqual(references.current, continues ? { batch: directBatch, file } : undefined)
  })
})

t.test('the journal returns any mix of current and format 2 batches in the requested order', async (t) => {
  const values = [tinyBatch({ base: 0 }), tinyBatch({ base: 1 }), Buffer.of(1), Buffer.of(2)]
  const positions = [firstPosition, firstPosition + entryBytes(values[0].length), 1, firstPosition - 1]
  const readSync = ({ position }) => values[positions.indexOf(position, 2)]
  for (const older of [undefined, { readSync, read: async (locations) => locations.map(readSync) }]) {
    const folder = new CachedDisk(seeded(1))
    const journal = await Journal.open({ folder, clock: new SimulatedClock(), fileBytes: 1 << 20, older })
    await journal.start(firstPosition)
    const entries = [0, 1].map((offset) => ({ kind: entryKind.batch, log: 1, offset, epoch: 0, value: values[offset] }))
    await journal.append(entries)
    await checkCombinations(t, { a: range(4), b: range(4), c: range(4) }, async (row) => {
      const wanted = [...new Set(Object.values(row))]
      const locations = wanted.map((i) => ({ position: positions[i], size: values[i].length }))
      const expected = wanted.map((i) => (i < 2 || older !== undefined ? values[i] : undefined))
      deepStrictEqual(await journal.read(locations), expected)
      deepStrictEqual(
        locations.map((location) => journal.readSync(location)),
        expected,
      )
    })
  }
})

t.test('a missing recent batch of format 2 is lost, unless it is part of an unflushed tail', async (t) => {
  const page = new IndexPage(0)
  // Each batch has its sequence number as its offset.
  const all = [1, 2, 3]
  for (const at of all) page.add(at, at + 1, at, 70, 0, 0)
  const subsets = range(8).map((bits) => all.filter((_, i) => (bits >> i) & 1))
  const choices = { stored: subsets, verifyFrom: [1, 2], durable: [0, 2], sequence: [0, 1, 3], start: [0, 2] }
  await checkCombinations(t, choices, async ({ stored, verifyFrom, durable, sequence, start }) => {
    const keys = stored.map((position) => [batchKey({ position, log: 1, base: position, epoch: 0 })])
    const scan = ({ gte }) => [keys.filter(([key]) => key.compare(gte) >= 0), [[Buffer.alloc(29, 1)]]]
    const entries = await RecentEntries.read({ scan }, { verifyFrom, durable }, { sequence })
    const state = new LogState(partition(1), 1, start, pages)
    entries.findMissingBatches(state, page)
    const missing = all.filter((at) => at >= Math.max(verifyFrom, start) && !stored.includes(at))
    const proven = Math.max(durable, sequence, ...stored)
    deepStrictEqual(
      lostOffsets(state),
      missing.filter((at) => at <= proven),
    )
    deepStrictEqual(
      entries.tornAt.get(state),
      missing.find((at) => at > proven),
    )
  })
})

t.test('the progress file of format 2 counts only if it is intact, and its sequence only until a reboot', async (t) => {
  const [directory, unreadable] = [temporaryDirectory(), temporaryDirectory()]
  const nothing = { commit: 0, sequence: 0, isSameBoot: false }
  t.strictSame(await readProgress(directory, 'boot'), nothing)
  mkdirSync(join(unreadable, 'samsa-witness'))
  await assertRejects(t, readProgress(unreadable, 'boot'), { code: 'EISDIR' })
  const ids = ['boot', 'b'.repeat(40)]
  const choices = { written: ids, current: [...ids, undefined], fault: ['none', 'flipped', 'short', 'long'] }
  await checkCombinations(t, choices, async ({ written, current, fault }) => {
    const bytes = Buffer.alloc(57)
    bytes.writeBigUInt64BE(5n, 0)
    bytes.writeBigUInt64BE(9n, 8)
    bytes.write(written, 16, 36)
    bytes.writeUInt32BE(crc32c(bytes.subarray(0, 52)), 52)
    if (fault === 'flipped') bytes[7] ^= 1
    writeFileSync(join(directory, 'samsa-witness'), bytes.subarray(0, { short: 55, long: 57 }[fault] ?? 56))
    const progress = { commit: 5, sequence: written === current ? 9 : 0, isSameBoot: written === current }
    deepStrictEqual(await readProgress(directory, current), fault === 'none' ? progress : nothing)
  })
})

t.test('a full store restarts once it can release its reserve, and resumes once it can hold it again', async (t) => {
  const choices = { releaseAt: [0, 2000], holdAt: [0, 4000], reopening: ['unneeded', 'works', 'full', 'corrupt'] }
  await checkCombinations(t, choices, async ({ releaseAt, holdAt, reopening }) => {
    const [clock, events] = [new SimulatedClock(), []]
    const step = (name, change) => () => {
      Object.assign(logs, change)
      return events.push(`${name}@${clock.monotonic()}`) > 0
    }
    const logs = {
      state: 'full',
      isHalted: true,
      onHalt: (listener) => clock.after(0, listener),
      restart: step('restart', { isHalted: false }),
      resume: step('resume', { state: 'open' }),
      fail: step('fail', { state: 'failed' }),
    }
    const reopen = async () => {
      if (reopening !== 'works' && clock.monotonic() === releaseAt) throw new StorageError(reopening, reopening)
    }
    const index = { failure: reopening === 'unneeded' ? undefined : new Error('full'), reopen }
    const reserve = {
      release: async () => clock.monotonic() >= releaseAt,
      hold: async () => clock.monotonic() >= holdAt,
    }
    const recovery = new FullDiskRecovery({ index, logs, reserve, clock, logger: keepingLogger() })
    await clock.pass(9000)
    await recovery.close()
    const restartAt = releaseAt + (reopening === 'full' ? 1000 : 0)
    const recovered = [`restart@${restartAt}`, `resume@${Math.max(restartAt, holdAt)}`]
    deepStrictEqual(events, reopening === 'corrupt' ? [`fail@${releaseAt}`] : recovered)
  })
})

t.test('every sequence number of format 2 is replayed once, as an entry, a corrupt entry or a gap', async (t) => {
  const fates = ['entry', 'damaged', 'missing']
  const choices = { a: [...fates, 'corruptKey'], b: fates, c: fates, sequence: [0, 3], dropped: booleans }
  await checkCombinations(t, choices, async ({ sequence, dropped, ...row }) => {
    const written = Object.values(row)
    const pairs = written.flatMap((fate, base) => {
      const key = batchKey({ position: base + 1, log: 1, base, epoch: 0 })
      if (fate === 'corruptKey') key[28] ^= 1
      return fate === 'missing' ? [] : [[key, tinyBatch({ base: fate === 'damaged' ? 9 : base })]]
    })
    const older = { database: { scan: () => [pairs] } }
    const source = { older, manifest: { applied: 0 }, savedProgress: { sequence }, logger: keepingLogger() }
    const seen = []
    for await (const { kind, entry, position, to } of oldEntries(source, { tornAt: [[{ number: 2, dropped }, 7]] })) {
      if (kind === 'gap') seen.push(...range(Math.max(1, to - position)).map((i) => `gap ${position + i}`))
      else
        seen.push(
          entry.kind === entryKind.truncate ? `truncate ${entry.log} to ${entry.offset}` : `${kind} ${entry.position}`,
        )
    }
    const known = written.slice(0, Math.max(sequence, written.findLastIndex((fate) => fate !== 'missing') + 1))
    const expected = known.map((fate, i) => `${['entry', 'damaged'].includes(fate) ? fate : 'gap'} ${i + 1}`)
    deepStrictEqual(seen, dropped ? expected : [...expected, 'truncate 2 to 7'])
  })
})
