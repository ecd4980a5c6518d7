/**
 * Orders the reads and writes of a LevelDB database so that no compaction sees a snapshot that is older than a value in
 * a table. Otherwise, LevelDB 1.20 could resurrect old values and deleted keys (google/leveldb#320).
 *
 * While such a snapshot is open, a compaction keeps several versions of a key, and may put them into two files of the
 * same level. A later compaction that takes only the file with the newest version moves that version below an older
 * one, or drops its deletion marker. Keeping reads short does not help, because the snapshot only has to be open at the
 * moment when the first compaction starts.
 *
 * Every asynchronous read takes a snapshot. The newest write is never in a table, because LevelDB switches to a new
 * memtable only at the start of a write. It is therefore sufficient that each write waits for the reads that started
 * before the previous write finished. Reads never wait.
 */
export class SnapshotOrder {
  /** The reads that started before the last write finished. */
  #earlier = new Reads()
  /** The reads that started after the last write finished. */
  #recent = new Reads()
  /** Resolves when the last write has finished, even if it failed. */
  #written: Promise<void> = Promise.resolve()

  async read<T>(run: () => Promise<T>): Promise<T> {
    const reads = this.#recent
    reads.begin()
    try {
      return await run()
    } finally {
      reads.end()
    }
  }

  /** Runs writes one at a time, in call order. */
  write(run: () => Promise<void>): Promise<void> {
    const result = this.#written.then(async () => {
      await this.#earlier.ended()
      try {
        await run()
      } finally {
        this.#earlier = this.#recent
        this.#recent = new Reads()
      }
    })
    this.#written = result.catch(() => undefined)
    return result
  }
}

/** Counts reads until all of them have ended. */
class Reads {
  #count = 0
  #onEnd: (() => void) | undefined

  begin(): void {
    this.#count++
  }

  end(): void {
    if (--this.#count === 0) this.#onEnd?.()
  }

  async ended(): Promise<void> {
    if (this.#count > 0) await new Promise<void>((resolve) => (this.#onEnd = resolve))
  }
}
