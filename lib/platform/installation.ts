/** Locates the files of the installation that contains this module, which an application may have imported. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns the absolute path for a path that is relative to the package, or undefined if the file is missing. */
export function findInstalledFile(file: string): string | undefined {
  for (let folder = dirname(fileURLToPath(import.meta.url)); folder !== dirname(folder); folder = dirname(folder)) {
    if (!existsSync(join(folder, 'bin', 'samsa.cjs'))) continue
    return existsSync(join(folder, file)) ? join(folder, file) : undefined
  }
  return undefined
}
