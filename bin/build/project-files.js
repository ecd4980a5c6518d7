/** Lists the files of the project's folders. */
import { readdirSync } from 'node:fs'
import { posix } from 'node:path'

/** Returns the paths of all files below a folder, with forward slashes. */
export const filesIn = (folder) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => posix.join(entry.parentPath.replaceAll('\\', '/'), entry.name))
