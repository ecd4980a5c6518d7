/** Finds the files that each source file imports at run time. */
import { build } from 'esbuild'

/**
 * Returns the imports of the entry points and of all files that they reach, by path. Imports of types are left out.
 * Rejects if a file has a syntax error, or imports a missing file.
 */
export async function importGraph(entryPoints) {
  const { metafile } = await build({
    entryPoints,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    jsx: 'automatic',
    outdir: 'dist-test',
    outbase: '.',
    write: false,
    metafile: true,
    logLevel: 'silent',
  })
  // esbuild appends import attributes to the path of a JSON file.
  const plain = (path) => path.replace(/ with \{.*/, '')
  return new Map(
    Object.entries(metafile.inputs).map(([file, { imports }]) => [
      plain(file),
      imports
        .filter(({ external }) => !external)
        .map(({ path, kind }) => ({ path: plain(path), isLazy: kind === 'dynamic-import' })),
    ]),
  )
}
