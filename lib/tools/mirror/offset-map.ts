/**
 * Translates offsets of a source partition to offsets in its copy. They differ because transactions and compaction
 * leave gaps in logs. Recent offsets are translated exactly. For older offsets, the map is sparse and returns an
 * earlier offset, so a group may read some records twice but never misses any.
 */
import type { Offset } from '../../common/ids.ts'
import type { CopiedRun } from '../../client/producer/copy-records.ts'

/** Maximum number of runs to keep in memory. */
const maxRuns = 1024
/** Maximum number of runs to persist. They must fit in the metadata of a committed offset, 4096 bytes by default. */
const maxStoredRuns = 64

/** An immutable mapping from source offsets to target offsets. */
export class OffsetMap {
  readonly #runs: readonly CopiedRun[]

  private constructor(runs: readonly CopiedRun[]) {
    this.#runs = runs
  }

  /** Creates the map for a new copy, in which source offset `source` will be written at `target`. */
  static from(source: Offset, target: Offset): OffsetMap {
    return new OffsetMap([{ source, target, length: 0 }])
  }

  /** Parses the output of `toString`. Returns undefined for any other string. */
  static parse(text: string): OffsetMap | undefined {
    const runs: CopiedRun[] = []
    for (const part of text.split(';')) {
      const [skipped = NaN, length = NaN, added = NaN] = part.split(',').map((digits) => Number.parseInt(digits, 36))
      if (Number.isNaN(skipped + length + added)) return undefined
      const last = runs.at(-1) ?? { source: 0, target: 0, length: 0 }
      runs.push({ source: last.source + last.length + skipped, target: last.target + last.length + added, length })
    }
    return new OffsetMap(runs)
  }

  /** Returns a new map that also includes the given runs. */
  with(copied: readonly CopiedRun[]): OffsetMap {
    const runs = [...this.#runs]
    for (const run of copied) {
      // After a truncation, or in a recreated topic, the source uses offsets again for other records.
      while ((runs.at(-1)?.source ?? -1) > run.source) runs.pop()
      const last = runs.at(-1)
      const end = last === undefined ? 0 : last.source + last.length
      if (last !== undefined && run.source === end && run.target === last.target + last.length)
        runs[runs.length - 1] = { ...last, length: last.length + run.length }
      else runs.push(run)
    }
    return new OffsetMap(thinned(runs, maxRuns))
  }

  /** Returns the target offset for a group that has consumed everything before `source`. */
  translate(source: Offset): Offset {
    const next = this.#runs.findIndex((run) => run.source > source)
    const run = next === 0 ? this.#runs[0] : this.#runs.at(next < 0 ? -1 : next - 1)
    return run === undefined ? 0 : run.target + Math.min(Math.max(0, source - run.source), run.length)
  }

  /** Serializes the runs as deltas in base 36. */
  toString(): string {
    let last: CopiedRun = { source: 0, target: 0, length: 0 }
    const parts: string[] = []
    for (const run of thinned(this.#runs, maxStoredRuns)) {
      const { source, target, length } = last
      const numbers = [run.source - source - length, run.length, run.target - target - length]
      parts.push(numbers.map((number) => number.toString(36)).join())
      last = run
    }
    return parts.join(';')
  }
}

/**
 * Drops runs until at most `limit` remain. The resulting gaps grow in proportion to their age, so a group repeats
 * only a fraction of its lag. The first run and the newest half of the limit are always kept.
 */
function thinned(runs: readonly CopiedRun[], limit: number): readonly CopiedRun[] {
  const newest = runs.at(-1)?.source ?? 0
  let kept = runs
  for (let ratio = 1 / limit; kept.length > limit; ratio *= 1.25) {
    let previous = -Infinity
    kept = kept.filter(({ source }, index, all) => {
      const next = all[index + 1]?.source ?? newest
      if (index < all.length - limit / 2 && next - previous <= ratio * Math.max(1, newest - next)) return false
      previous = source
      return true
    })
  }
  return kept
}
