/** Measures the disk space, memory and file descriptors of another process from the outside. */
import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { hasProcessTable, processEntry } from './process-table.ts'
import { isLinux, isWindows } from './system.ts'

/** Returns the disk space of a file, or of a directory with all its contents, as `du` does. */
async function allocatedBytes(path: string): Promise<number> {
  try {
    const stats = await lstat(path)
    const names = stats.isDirectory() ? await readdir(path) : []
    const sizes = await Promise.all(names.map((name) => allocatedBytes(join(path, name))))
    return sizes.reduce((sum, size) => sum + size, isWindows ? stats.size : stats.blocks * 512)
  } catch (error) {
    // The process may delete files at any time.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}

/** Returns the usage of a process and its directory. A value is null if it is unknown, or the process has exited. */
export async function resourceUsage(
  pid: number | undefined,
  directory: string | undefined,
): Promise<Readonly<Record<'diskBytes' | 'memoryBytes' | 'descriptors', number | null>>> {
  const entry = pid !== undefined && hasProcessTable() ? await processEntry(pid) : undefined
  const files = entry !== undefined && isLinux ? await readdir(`/proc/${pid}/fd`).catch(() => undefined) : undefined
  return {
    diskBytes: directory === undefined ? null : await allocatedBytes(directory),
    memoryBytes: entry?.residentBytes ?? null,
    descriptors: files?.length ?? null,
  }
}
