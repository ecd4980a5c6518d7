/**
 * Logs that are built from, and described as, a short text. Each letter or underscore is one offset:
 *
 *     j    a batch in the journal below `horizon`     [ ]    a closed segment file
 *     n    a newer batch in the journal               D[ ]   a file that the drain may extend
 *     b    a batch in a segment file                  W[ ]   a file that receives direct writes
 *     _    a gap                                      S[ ]   a stale file (only in descriptions)
 *     c    a compacted batch, now in the journal      |      the start of a segment
 *     x    a batch that compaction has removed        ^      the log start
 */
import { deepStrictEqual } from 'node:assert'
import { changedFile, MemoryFolder, wrapFolder } from '../../../storage/disk/folder.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { PageStore } from '../../../storage/index/page-store.ts'
import { StoredBatches } from '../../../storage/log/batch-reader.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { SegmentFolder } from '../../../storage/segment-files/segment-folder.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { CallTrace } from '../call-trace.ts'
import { MapDatabase } from '../map-database.ts'
import { keepingLogger } from '../stores.ts'

export const horizon = 1000
const writers = { '[': undefined, 'D[': 'drain', 'W[': 'direct' }
const batches = range(40).map((base) => tinyBatch({ base, payload: Buffer.alloc(39, base) }))

/** Returns the batch at an offset. It has 100 bytes. */
export const batchAt = (offset: number): Buffer => batches[offset]

/** The logs and files of a store. A file is full at four batches, and small below two. */
export class Layouts {
  readonly trace = new CallTrace()
  readonly disk = new MemoryFolder()
  readonly index = new MapDatabase()
  readonly pages = new PageStore(this.index, { pageEntries: 3, groupPages: 2, cachedPages: 8 }, keepingLogger())
  readonly limits = {
    fileBytes: 400,
    fileBatches: 100,
    smallFileBytes: 200,
    copyBytes: 400,
    erasureMs: 1000,
    drainDelayMs: 0,
  }
  /** The offsets of the batches that the journal has lost. */
  readonly missing = new Set<number>()
  readonly segments = new SegmentFolder(this.#traced())
  readonly batches = new StoredBatches(
    {
      read: (locations) => this.trace.call(`read ${locations.length}`, () => locations.map(this.#inJournal)),
      readSync: (location) => this.#inJournal(location),
    },
    this.segments,
  )
  free = Infinity
  #logCount = 0

  readonly #inJournal = ({ base }) => (this.missing.has(base) ? undefined : batchAt(base))

  #traced() {
    const { disk, trace } = this
    const idOf = (name) => name.split('.').at(-2)
    const traced = wrapFolder(disk, (file, name) =>
      changedFile(file, {
        write: (parts, at) => trace.call(`write ${idOf(name)} at ${at}`, () => file.write([Buffer.concat(parts)], at)),
        sync: () => trace.call(`sync ${idOf(name)}`),
        shorten: (size) => trace.call(`shorten ${idOf(name)} to ${size}`, () => file.shorten(size)),
      }),
    )
    return {
      ...traced,
      remove: (name) => trace.call(`remove ${idOf(name)}`, () => disk.remove(name)),
      sync: async (folder) => (folder === undefined ? trace.call('sync names') : undefined),
    }
  }

  /** Creates a log with the members of `StoredLog` that background tasks use. Each `j` takes one position. */
  log(layout: string, firstPosition = 0) {
    const number = ++this.#logCount
    const state = new LogState({ topicId: 'topic', partition: number }, number, 0, this.pages)
    const changes = []
    let [offset, writer, file] = [0, undefined, undefined]
    for (const token of layout.match(/[DW]?\[|./g) ?? []) {
      const at = offset
      if (token in writers) writer = token
      else if (token === ']') [writer, file] = []
      else if (token === '|') state.segments.roll(state.endOffset)
      else if (token === '^') changes.push(() => state.raiseStart(at))
      else offset++
      if (!'jnbcx'.includes(token)) continue
      if (writer !== undefined) {
        file ??= this.segments.newFile(state, at, writers[writer])
        const path = this.segments.pathOf(file)
        void (file.bytes === 0 ? this.disk.create(path) : this.disk.open(path)).write([batchAt(at)], file.bytes, true)
      }
      state.append(batchAt(at), token === 'n' ? horizon : firstPosition + at, undefined, file)
      if ('cx'.includes(token)) changes.unshift(() => compact(state, at, token === 'c' ? 500 + at : undefined))
    }
    for (const change of changes) change()
    const log = { state, generation: 0, revision: 0, storedEndOffset: state.endOffset, trims: 0 }
    return Object.assign(log, {
      trim: async () => void log.trims++,
      relocated: () => void log.revision++,
      catalogueChanged() {},
    })
  }

  /** Describes a log, after checking that all its batches can be read. */
  describe({ state }): string {
    let text = ''
    for (const offset of range(state.endOffset + 1)) {
      if (state.files.list.some(({ to }) => to === offset)) text += ']'
      if (state.segments.records().some(([base], i) => i > 0 && base === offset)) text += '|'
      for (const file of state.files.list.filter(({ from }) => from === offset)) {
        text += file.isStale ? 'S[' : Object.keys(writers).find((token) => writers[token] === file.writer)
        deepStrictEqual(file.batches * 100 >= file.bytes, true, 'the number of batches in a file is never too low')
      }
      if (offset > 0 && offset === state.startOffset) text += '^'
      if (offset < state.endOffset) text += this.#letterAt(state, offset)
    }
    return text
  }

  #letterAt(state: LogState, offset: number): string {
    const page = state.index.pageAt(offset, state.source)
    if (offset < state.startOffset || page.bases[page.find(offset)] !== offset) return '_'
    const location = state.locationOf(page, page.find(offset))
    if (state.lostRanges.some(({ from, to }) => from <= offset && offset < to)) return '?'
    deepStrictEqual(this.batches.readSync(location), batchAt(offset))
    if (location.file !== undefined) return 'b'
    return location.position < horizon ? 'j' : 'n'
  }
}

/** Replaces the batch at `offset` with one at a journal position, or removes the batch. */
export function compact(state: LogState, offset: number, position?: number): void {
  const staged = Object.assign(new IndexPage(offset), { endOffset: offset + 1 })
  if (position !== undefined) staged.add(offset, offset + 1, position, 100, 0, 0)
  state.replace(staged)
}
