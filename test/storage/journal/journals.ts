/** Journals on a traced folder in memory. All positions in traces and results are relative to the first position. */
import type { Clock } from '../../../lib/common/deps.ts'
import { MemoryFolder } from '../../../storage/disk/folder.ts'
import { type Entry, entryKind, firstPosition, headerBytes } from '../../../storage/journal/entry.ts'
import { Journal, type JournalOptions } from '../../../storage/journal/journal.ts'
import type { DirectFiles } from '../../../storage/segment-files/direct-files.ts'
import { CallTrace } from '../call-trace.ts'
import { tracedFolder } from '../disk/traced-folder.ts'

/** Returns the absolute position. */
export const at = (relative: number): number => firstPosition + relative

/** Returns a marker that takes `bytes` in the journal. */
export function entryOf(bytes = 100, fill = 1): Entry {
  return { kind: entryKind.roll, log: 1, offset: 0, epoch: 0, value: Buffer.alloc(bytes - headerBytes, fill) }
}

/** Shortens the name of a journal file to its position, and the name of a mark file to "POSITION.failed". */
export const labelOf = (name: string): string =>
  name.replace(/^\d{16}/, (digits) => String(Number(digits) - firstPosition)).replace('.journal', '')

/** Returns the range of positions of each file, as "FIRST-END". */
export const rangesOf = ({ files }: Journal): string[] =>
  files.map(({ first, end }) => `${first - firstPosition}-${end - firstPosition}`)

/** A machine on which one process after another opens the journal. */
export class Machine {
  readonly folder = new MemoryFolder()
  readonly trace = new CallTrace()
  nowMs = 0
  readonly direct = {
    unsyncedFiles: 0,
    write: (_writes: unknown, now: boolean) =>
      now ? void this.trace.note('writeSync direct') : this.trace.call('write direct'),
    sync: () => this.trace.call('sync direct'),
  }

  open(options: Partial<JournalOptions> = {}): Promise<Journal> {
    return Journal.open({
      folder: tracedFolder(this.folder, this.trace, labelOf),
      direct: this.direct as unknown as DirectFiles,
      clock: { monotonic: () => this.nowMs } as Clock,
      fileBytes: 200,
      bootId: 'boot',
      ...options,
    })
  }

  /** Starts a new journal with `count` entries of 100 bytes, and clears the trace. */
  async start(count = 0, options: Partial<JournalOptions> = {}): Promise<Journal> {
    const journal = await this.open(options)
    await journal.start(firstPosition)
    for (let i = 0; i < count; i++) await journal.append([entryOf(100, i)])
    this.trace.take()
    return journal
  }

  async names(): Promise<string[]> {
    return (await this.folder.list()).map(({ name }) => labelOf(name)).sort()
  }
}
