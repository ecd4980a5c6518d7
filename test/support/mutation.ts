/** Injects bugs into the source while it is bundled, to verify that the tests detect them (mutation testing). */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type BuildOptions } from 'esbuild'

/** A text replacement. `find` must occur exactly once in `file`, which is relative to the project root. */
export interface Edit {
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** Build options for all mutants. */
const common = { bundle: true, format: 'esm', platform: 'node', target: 'node20', logLevel: 'error' } as const

/** Builds a bundle with the edits applied. Throws if a text to replace does not occur exactly once. */
export async function bundleMutant(name: string, edits: readonly Edit[], options: BuildOptions): Promise<void> {
  const found = new Map<Edit, number>()
  const change = (path: string): string => {
    let text = readFileSync(path, 'utf8')
    for (const edit of edits) {
      if (resolve(edit.file) !== path) continue
      found.set(edit, text.split(edit.find).length - 1)
      text = text.replace(edit.find, () => edit.replace)
    }
    return text
  }
  const files = new Set(edits.map(({ file }) => resolve(file)))
  const setup: NonNullable<BuildOptions['plugins']>[number]['setup'] = (bundler) =>
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) =>
      files.has(path) ? { contents: change(path), loader: 'ts' } : undefined,
    )
  await build({ ...common, ...options, plugins: [...(options.plugins ?? []), { name: 'mutant', setup }] })
  for (const edit of edits) {
    const times = found.get(edit) ?? 0
    if (times !== 1)
      throw new Error(`mutant ${name}: its text is ${times} times in ${edit.file}, not once: ${edit.find}`)
  }
}

/** Imports the module `entry` with the edits applied. Throws in the same cases as `bundleMutant`. */
export async function loadMutant(name: string, edits: readonly Edit[], entry: string): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-mutant-'))
  try {
    const outfile = join(folder, 'run.mjs')
    await bundleMutant(name, edits, { entryPoints: [entry], outfile })
    return await import(pathToFileURL(outfile).href)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
