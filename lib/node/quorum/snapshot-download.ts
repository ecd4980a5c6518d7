/** Collects the chunks of a snapshot in memory while it is downloaded. */
import type { SnapshotId } from '../../../raft/messages.ts'

/** The download of one snapshot. */
export class SnapshotDownload {
  readonly id: SnapshotId
  readonly #maxBytes: number
  #chunks: Uint8Array[] = []
  #bytes = 0

  constructor(id: SnapshotId, maxBytes: number) {
    this.id = id
    this.#maxBytes = maxBytes
  }

  /** Whether this download is for the given snapshot. */
  isOf({ endOffset, epoch }: SnapshotId): boolean {
    return this.id.endOffset === endOffset && this.id.epoch === epoch
  }

  /** Adds a copy of a chunk. Returns false if the chunk is out of order or the snapshot is too large. */
  add(bytePosition: number, chunk: Uint8Array, totalBytes: number): boolean {
    if (bytePosition !== this.#bytes || totalBytes > this.#maxBytes) return false
    this.#chunks.push(Uint8Array.from(chunk))
    this.#bytes += chunk.length
    return true
  }

  /** Returns the bytes received so far as one buffer. */
  whole(): Uint8Array {
    if (this.#chunks.length > 1) this.#chunks = [Buffer.concat(this.#chunks)]
    return this.#chunks[0] ?? new Uint8Array()
  }
}
