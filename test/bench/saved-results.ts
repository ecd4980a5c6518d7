/** Keeps the results of finished workloads in a file, so that a long comparison can resume. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Comparison } from './warm-comparison.ts'

/** Returns a hash of the product's source, the runtime and the settings. Results with different hashes never mix. */
export function setupHash(settings: object): string {
  const hash = createHash('sha256').update(JSON.stringify([process.version, settings]))
  for (const folder of ['lib', 'raft', 'storage'])
    for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort())
      if (name.endsWith('.ts')) hash.update(readFileSync(join(folder, name)))
  return hash.update(readFileSync('package-lock.json')).digest('hex')
}

/** Comparisons by the names of their workloads. Without a path, they are kept only in memory. */
export class SavedResults {
  readonly comparisons: Record<string, Comparison> = {}
  readonly #path: string | undefined
  readonly #setup: string

  /** Throws if the file is from another setup. */
  constructor(path: string | undefined, setup: string) {
    this.#path = path
    this.#setup = setup
    if (path === undefined || !existsSync(path)) return
    const saved = JSON.parse(readFileSync(path, 'utf8'))
    if (saved.setup !== setup)
      throw new Error(`${path} has results of other code or other options. Delete it to start again.`)
    this.comparisons = saved.comparisons
  }

  add(name: string, comparison: Comparison): void {
    this.comparisons[name] = comparison
    if (this.#path === undefined) return
    mkdirSync(dirname(this.#path), { recursive: true })
    writeFileSync(`${this.#path}.new`, JSON.stringify({ setup: this.#setup, comparisons: this.comparisons }))
    renameSync(`${this.#path}.new`, this.#path)
  }
}
