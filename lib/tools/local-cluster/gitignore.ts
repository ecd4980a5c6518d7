/** Keeps cluster data out of git by writing a .gitignore that ignores the whole directory. */
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../platform/durable-files.ts'

const content = '# Written by "samsa up".\n*\n'
const pathIn = (dir: string): string => join(dir, '.gitignore')

/** Writes the file, unless the directory already contains other files, which belong to the user. */
export async function writeGitignore(dir: string): Promise<void> {
  const others = (await readdir(dir)).filter((name) => !['up.lock', 'saved', '.gitignore.new'].includes(name))
  // Errors are ignored, because the cluster works without the file.
  if (others.length === 0) await writeDurably(pathIn(dir), content).catch(() => undefined)
}

/** Removes the file if "samsa up" has written it. */
export async function removeGitignore(dir: string): Promise<void> {
  const text = await readFile(pathIn(dir), 'utf8').catch(() => undefined)
  if (text === content) await rm(pathIn(dir), { force: true })
}
