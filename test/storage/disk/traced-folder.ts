/** A folder that records its changes in a call trace. */
import { changedFile, type FileFolder, type GrowingFile, wrapFolder } from '../../../storage/disk/folder.ts'
import type { CallTrace } from '../call-trace.ts'

/** Wraps a folder so that all changes are traced. `label` shortens the file names. */
export function tracedFolder(folder: FileFolder, trace: CallTrace, label = (name: string) => name): FileFolder {
  const traced = (file: GrowingFile, name: string): GrowingFile =>
    changedFile(file, {
      write(parts, offset, now) {
        const call = `${label(name)} ${offset}+${parts.reduce((sum, part) => sum + part.length, 0)}`
        if (!now) return trace.call(`write ${call}`, () => file.write(parts, offset, false))
        trace.note(`writeSync ${call}`)
        return file.write(parts, offset, true)
      },
      sync: () => trace.call(`sync ${label(name)}`, () => file.sync()),
      truncate(size) {
        trace.note(`truncate ${label(name)} ${size}`)
        file.truncate(size)
      },
    })
  const files = wrapFolder(folder, traced)
  return {
    ...files,
    create(name) {
      trace.note(`create ${label(name)}`)
      return files.create(name)
    },
    remove: (name) => trace.call(`remove ${label(name)}`, () => files.remove(name)),
    rename: (name, newName) => trace.call(`rename ${label(name)} ${label(newName)}`, () => files.rename(name, newName)),
    sync: () => trace.call('sync folder', () => files.sync()),
    close: () => trace.note('close folder'),
  }
}
