/** A `StoredLog` whose host records its calls, and keeps the journal and the index in maps. */
import { PageStore } from '../../../storage/index/page-store.ts'
import { entryKind } from '../../../storage/journal/entry.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { StoredLog } from '../../../storage/log/stored-log.ts'
import { TailCache } from '../../../storage/log/tail-cache.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { CallTrace } from '../call-trace.ts'
import { MapDatabase } from '../map-database.ts'
import { keepingLogger, partition } from '../stores.ts'

/** Returns a batch of 100 bytes with two records. */
export function pairAt(base: number, fields = {}): Buffer {
  return tinyBatch({ base, count: 2, payload: Buffer.alloc(39), ...fields })
}

/**
 * Creates a log whose batches are stored, saved to the index and evicted from the cache. An index page has two batches,
 * and a group has two pages.
 */
export function hostedLog(stored: readonly Buffer[], format: 3 | 4 = 4) {
  const [trace, index, journal] = [new CallTrace(), new MapDatabase(), new Map<number, Buffer>()]
  const unstored = []
  const add = (value) => {
    journal.set(queue.end, value)
    return queue.end++
  }
  const store = () => {
    for (const { end, done } of unstored.splice(0)) {
      log.stored(end)
      done?.(undefined)
    }
  }
  const queue = {
    end: 1,
    stopped: undefined,
    addBatch(_, { kind, offset, value }, end, done) {
      trace.note(`${kind === entryKind.batch ? 'batch' : 'reference'} ${offset}`)
      unstored.push({ end, done })
      return add(value)
    },
    addDirect: ({ fileOffset, size }) => trace.note(`direct ${size} at ${fileOffset}`),
    stageBatch(_, { base, bytes }) {
      trace.note(`stage ${base}`)
      return add(bytes)
    },
    addMarker(_, kind, offset, value) {
      trace.note(`${Object.keys(entryKind).find((name) => entryKind[name] === kind)} ${offset}`)
      return add(value)
    },
    truncate(_, offset) {
      for (const append of unstored) append.end = Math.min(append.end, offset)
    },
    stored: () => trace.call('stored', store),
  }
  const read = ({ position }) => journal.get(position)
  const host = {
    ...{ queue, index, staged: new Set(), cache: new TailCache(0), full: undefined, direct: undefined },
    writesFormat3: format === 3,
    adopt: (_, { bases }) => format === 3 && trace.note(`live ${bases.join()}`),
    pages: new PageStore(index, { pageEntries: 2, groupPages: 2, cachedPages: 400 }, keepingLogger()),
    batches: {
      read: (all) => trace.call(`read ${all.map(({ base }) => base).join()}`, () => all.map(read)),
      readRun: ({ locations }) => host.batches.read(locations),
      readSync: read,
    },
    throttle: { from: Infinity },
    searches: { run: (search) => search() },
    stalls: { watch: (promise) => promise },
    scheduleReclaim: () => trace.note('reclaim'),
    sync: () => trace.call('sync', store),
    findingsChanged: () => trace.note('findings'),
    markDirty: () => trace.note('dirty'),
    release: (_, pages) => trace.note(`release ${pages.flatMap(({ bases }) => bases).join()}`),
    newLogNumber: () => 2,
    addDropped: ({ number, dropped }) => trace.note(`log ${number} dropped: ${dropped}`),
  }
  const state = new LogState(partition(1), 1, 0, host.pages)
  for (const batch of stored) state.append(batch, add(batch))
  state.recent.forgetTo(state.endOffset)
  index.save(state, format)
  const log = new StoredLog(host, state)
  return { log, state, host, trace, index, journal }
}

/** Makes the next read of a journal position find nothing, as if the batch were being moved. */
export function hideOnce(journal: Map<number, Buffer>, position: number): void {
  const get = journal.get.bind(journal)
  journal.get = (at) => {
    if (at !== position) return get(at)
    journal.get = get
    return undefined
  }
}
