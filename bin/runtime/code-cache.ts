/**
 * The file in which one entry point keeps the source and the compiled code of the chunks that it has loaded. It has the
 * length of an index, the index as JSON, and the chunks. The compile cache of Node.js is not used, because version 20
 * does not have it, and a node that is killed would never write it.
 */
import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'

/** A chunk, with the modification time that its file had before it was read. */
export interface Chunk {
  readonly source: Buffer
  readonly code: Buffer
  readonly mtimeMs: number
}

type IndexEntry = readonly [position: number, sourceBytes: number, codeBytes: number, mtimeMs: number, checksum: number]

interface Index {
  /** The number of successful runs whose compiled functions the file includes. */
  readonly runs: number
  readonly chunks: Readonly<Record<string, IndexEntry>>
}

const lengthBytes = 4

/** One cache file. It contains executable code, so it is used only if it is no more writable than the code itself. */
export class CodeCache {
  readonly #codeFolder: string
  readonly #path: string
  #index: Index = { runs: 0, chunks: {} }
  #descriptor = -1
  #chunksStart = 0

  constructor(codeFolder: string, name: string) {
    this.#codeFolder = codeFolder
    this.#path = join(codeFolder, '../compiled', name)
    try {
      this.#descriptor = openSync(this.#path, 'r')
      const file = fstatSync(this.#descriptor)
      if (this.#isMoreWritable(file) || this.#isMoreWritable(statSync(dirname(this.#path)))) return
      const indexBytes = Math.min(this.#read(0, lengthBytes).readUInt32BE(), file.size)
      this.#index = JSON.parse(this.#read(lengthBytes, indexBytes).toString()) as Index
      this.#chunksStart = lengthBytes + indexBytes
    } catch {
      // The file is missing or corrupt, so all chunks are compiled from their source.
    }
  }

  get runs(): number {
    return this.#index.runs
  }

  /** Returns a chunk if it is intact and its file is unchanged. V8 itself does not detect corrupt code. */
  get(name: string): Chunk | undefined {
    try {
      const entry = this.#index.chunks[name]
      if (entry === undefined) return undefined
      const [position, sourceBytes, codeBytes, mtimeMs, checksum] = entry
      const file = statSync(`${this.#codeFolder}/${name}`)
      // The layers of a container image keep only whole seconds.
      const toleranceMs = file.mtimeMs % 1000 === 0 ? 999 : 0
      if (file.size !== sourceBytes || Math.abs(file.mtimeMs - mtimeMs) > toleranceMs) return undefined
      const bytes = this.#read(this.#chunksStart + position, sourceBytes + codeBytes)
      if (crc32(bytes, crc32(name)) !== checksum) return undefined
      return { source: bytes.subarray(0, sourceBytes), code: bytes.subarray(sourceBytes), mtimeMs }
    } catch {
      return undefined
    }
  }

  /** Replaces the file with one that has these chunks, and the valid ones among its other chunks. */
  save(runs: number, compile: () => ReadonlyMap<string, Chunk>): void {
    const [folder, temporary] = [dirname(this.#path), `${this.#path}.${process.pid}`]
    try {
      // Delete a folder that others can write to. Changing its mode would keep any files that they have planted.
      if (this.#isMoreWritable(statSync(folder, { throwIfNoEntry: false }))) rmSync(folder, { recursive: true })
      mkdirSync(folder, { recursive: true, mode: 0o755 })
      accessSync(folder, constants.W_OK)
      const bytes = this.#encode(runs, compile())
      // Windows cannot replace a file that is open.
      this.close()
      try {
        writeFileSync(temporary, bytes, { flag: 'wx', mode: 0o644 })
        renameSync(temporary, this.#path)
      } finally {
        rmSync(temporary, { force: true })
      }
    } catch {
      // The disk is full, or another user owns the installation. The next start compiles the code again.
    }
  }

  /** Closes the file. Later chunks are compiled from their source. */
  close(): void {
    if (this.#descriptor >= 0) closeSync(this.#descriptor)
    this.#descriptor = -1
  }

  #encode(runs: number, fresh: ReadonlyMap<string, Chunk>): Buffer {
    const chunks: Record<string, IndexEntry> = {}
    const parts: Buffer[] = []
    let position = 0
    for (const name of new Set([...fresh.keys(), ...Object.keys(this.#index.chunks)])) {
      const chunk = fresh.get(name) ?? this.get(name)
      if (chunk === undefined) continue
      const { source, code, mtimeMs } = chunk
      chunks[name] = [position, source.length, code.length, mtimeMs, crc32(code, crc32(source, crc32(name)))]
      parts.push(source, code)
      position += source.length + code.length
    }
    const index = Buffer.from(JSON.stringify({ runs, chunks } satisfies Index))
    const length = Buffer.alloc(lengthBytes)
    length.writeUInt32BE(index.length)
    return Buffer.concat([length, index, ...parts])
  }

  #read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length)
    return bytes.subarray(0, readSync(this.#descriptor, bytes, 0, length, position))
  }

  /** Whether the group or other users may write to a file, but not to the code. */
  #isMoreWritable(file: Stats | undefined): boolean {
    return ((file?.mode ?? 0) & ~statSync(this.#codeFolder).mode & 0o022) !== 0
  }
}
