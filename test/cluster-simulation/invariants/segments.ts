/** Checks that nothing relies on a part of a segment file before a power loss would leave that part intact. */
import type { Position } from '../../../storage/journal/entry.ts'
import type { LogState } from '../../../storage/log/log-state.ts'
import type { SegmentFile } from '../../../storage/segment-files/segment-file.ts'
import { fileName } from '../../../storage/segment-files/names.ts'
import type { Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

interface DirectWrite {
  readonly log: LogState
  readonly file: SegmentFile
  readonly from: number
  readonly to: number
  readonly position: Position
}

export function segments(internals: Internals, fail: Fail): Invariants {
  const unsynced = new Map<Process, readonly DirectWrite[]>()
  const check = (file: SegmentFile, from: number, to: number, claim: string): void => {
    const { id, machine } = internals.node
    const path = machine.disk.files.names.find((name) => name.endsWith(`.${file.log}/${fileName(file)}`))
    const problem = path === undefined ? `${fileName(file)} is missing` : machine.disk.whyVolatile(path, from, to)
    if (problem !== undefined) fail(`node ${id} ${claim}, but ${problem}`)
  }
  return {
    batchAppended(log, batch, position, file) {
      if (file === undefined) return
      const { current } = currentWorld().events
      // A recovery that starts again replays the same positions.
      const earlier = (unsynced.get(current) ?? []).filter((write) => write.position < position)
      unsynced.set(current, [...earlier, { log, file, from: file.bytes - batch.length, to: file.bytes, position }])
    },
    journalSynced({ synced }) {
      const { current } = currentWorld().events
      const writes = (unsynced.get(current) ?? []).filter(({ log, file, to }) => !log.dropped && file.bytes >= to)
      for (const { file, from, to, position } of writes)
        if (position < synced) check(file, from, to, 'counts a direct write as synced')
      unsynced.set(
        current,
        writes.filter(({ position }) => position >= synced),
      )
    },
    batchesDrained: (file, from) => check(file, from, file.bytes, 'has moved batches to a segment file'),
  }
}
