/** Loads the chunks in the folder of the built file, with the code that V8 has compiled in earlier runs. */
import { readFileSync, statSync } from 'node:fs'
import { sep } from 'node:path'
import { cachedDataVersionTag } from 'node:v8'
import { Script } from 'node:vm'
import { type Chunk, CodeCache } from './code-cache.ts'

/** V8 compiles a function when it is first called, and runs differ. This many successful runs add their functions. */
const wantedRuns = 2

/** The built-in modules that many chunks import, but that most runs never use. */
const lazyModules: readonly string[] = ['node:child_process', 'node:crypto', 'node:dgram', 'node:tls']

/** Returns a read-only view of a module, which loads the module on its first use. */
function lazily(name: string): object {
  let loaded: object | undefined
  const load = (): object => (loaded ??= require(name) as object)
  return new Proxy(
    {},
    {
      get: (_, key): unknown => Reflect.get(load(), key),
      has: (_, key) => key in load(),
      ownKeys: () => Reflect.ownKeys(load()),
      getOwnPropertyDescriptor(_, key) {
        const descriptor = Reflect.getOwnPropertyDescriptor(load(), key)
        return descriptor && { ...descriptor, configurable: true }
      },
    },
  )
}

/** The chunks of one entry point. */
export class ChunkLoader {
  /** Identifies the V8 version, its flags and the CPU. */
  readonly #tag = cachedDataVersionTag()
  readonly #cache: CodeCache
  readonly #exports = new Map<string, object>()
  readonly #scripts = new Map<string, { readonly script: Script; readonly mtimeMs: number }>()
  #hasNewChunks = false
  #isSaved = false

  constructor(entryPoint: string) {
    // Releases of Node.js patch V8 without changing the tag, and 20.19.0 crashes on the code that 20.20.2 has compiled.
    this.#cache = new CodeCache(__dirname, `${entryPoint}-${process.version}-${this.#tag}`)
  }

  /** Implements `require` for the chunks, which have no import cycles. */
  readonly load = (request: string): unknown => {
    if (!request.startsWith('./')) return lazyModules.includes(request) ? lazily(request) : require(request)
    const name = request.slice(2)
    if (!this.#exports.has(name)) {
      const module = { exports: {} }
      const run = this.#compile(name).runInThisContext() as (...given: unknown[]) => void
      run(module, this.load, pathOf(name))
      this.#exports.set(name, withPlainProperties(module.exports))
    }
    return this.#exports.get(name)
  }

  /** Saves the cache once, if this run can improve it. Call it after the work that later runs will repeat. */
  save(outcome: 'succeeded' | 'failed'): void {
    const earlierRuns = this.#hasNewChunks ? 0 : this.#cache.runs
    const addsRun = outcome === 'succeeded' && earlierRuns < wantedRuns
    // If the V8 flags have changed since startup, the next process would reject the code.
    if (this.#isSaved || !(this.#hasNewChunks || addsRun) || cachedDataVersionTag() !== this.#tag) return
    this.#isSaved = true
    this.#cache.save(earlierRuns + Number(addsRun), () => {
      const chunks = new Map<string, Chunk>()
      // If a file has changed since it was loaded, its earlier modification time invalidates the entry.
      for (const [name, { script, mtimeMs }] of this.#scripts) {
        const source = this.#cache.get(name)?.source ?? readFileSync(pathOf(name))
        chunks.set(name, { source, code: script.createCachedData(), mtimeMs })
      }
      return chunks
    })
  }

  #compile(name: string): Script {
    const cached = this.#cache.get(name)
    const mtimeMs = cached?.mtimeMs ?? statSync(pathOf(name)).mtimeMs
    // Concatenate buffers, because a second large string would stay in memory until the next full GC.
    const text = Buffer.concat([prefix, cached?.source ?? readFileSync(pathOf(name)), suffix])
    const script = new Script(text.toString(), { filename: pathOf(name), cachedData: cached?.code })
    if (cached === undefined || script.cachedDataRejected === true) this.#hasNewChunks = true
    this.#scripts.set(name, { script, mtimeMs })
    return script
  }
}

const [prefix, suffix] = [Buffer.from('(function (module, require, __filename) {'), Buffer.from('\n})')]

/**
 * Replaces esbuild's getters with plain properties, which makes calls between chunks faster. A lint rule forbids
 * mutable exports, but esbuild initializes a module lazily if a CommonJS package uses it, so such a chunk keeps its
 * getters.
 */
function withPlainProperties(exported: object): object {
  const copy = { __esModule: true, ...exported }
  return Object.keys(copy).some((key) => key.startsWith('init_')) ? exported : copy
}

function pathOf(name: string): string {
  return `${__dirname}${sep}${name}`
}
