/** Finds the files that a power loss could corrupt, from the output of `strace` with the options in `traceOptions`. */
import { dirname, resolve } from 'node:path/posix'

const writes = ['write', 'writev', 'pwrite64', 'pwritev', 'pwritev2', 'ftruncate', 'sendfile']
const opens = ['open', 'openat']
const renames = ['rename', 'renameat', 'renameat2']
const newNames = ['mkdir', 'mkdirat', 'link', 'linkat']
const flushes = ['fsync', 'fdatasync']
const calls = [...writes, 'copy_file_range', ...opens, ...renames, ...newNames, ...flushes]

/** Prints successful calls, with all paths in hexadecimal and without data. Some architectures lack some calls. */
export const traceOptions = [
  '-qqq',
  '-z',
  '-y',
  '-xx',
  '-s0',
  '--signal=none',
  `--trace=${calls.map((name) => `?${name}`).join(',')}`,
]

/** A file whose content, name or directory was not flushed after its last change. */
export interface UnflushedFile {
  readonly path: string
  readonly missing: string
}

const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`)
const decode = (hex: string): string => Buffer.from(hex.replaceAll('\\x', ''), 'hex').toString()

/** Returns the paths of a call's descriptors, including its result, and the paths that it names. */
function pathsOf(line: string, locate: (path: string) => string) {
  const descriptors = Array.from(line.matchAll(/\d<([^>]*)>/g), ([, hex]) => decode(hex))
  const named = () =>
    Array.from(line.matchAll(/(?:<([^>]*)>, )?"([^"]+)"/g), ([, folder, name]) =>
      locate(folder === undefined ? decode(name) : resolve(decode(folder), decode(name))),
    )
  return { descriptors, named }
}

function move(paths: Set<string>, from: string, to: string): void {
  for (const path of paths) if (isWithin(path, to)) paths.delete(path)
  for (const path of [...paths].filter((path) => isWithin(path, from))) {
    paths.delete(path)
    paths.add(to + path.slice(from.length))
  }
}

/** `locate` turns a path that a call names into the form that the kernel reports for descriptors. */
export function unflushedFiles(trace: string, locate: (path: string) => string): UnflushedFile[] {
  const [changed, contents, names, stores] = [1, 2, 3, 4].map(() => new Set<string>())
  const write = (path = '') => path.startsWith('/') && [changed, contents].forEach((set) => set.add(path))
  for (const [line, call] of trace.matchAll(/^(?:\d+ +)?(\w+)\(.*\) += \d.*$/gm)) {
    if (opens.includes(call) && !/O_CREAT|O_TRUNC/.test(line)) continue
    const { descriptors, named } = pathsOf(line, locate)
    if (writes.includes(call)) write(descriptors[0])
    else if (call === 'copy_file_range') write(descriptors[1])
    else if (newNames.includes(call)) names.add(named().at(-1))
    else if (opens.includes(call)) {
      const path = descriptors.at(-1) ?? ''
      // A store recovers from unflushed writes by design, which test/storage/crash-points checks. Only LevelDB itself
      // opens its lock for reading and writing, so a copy of a store is not exempt.
      if (path.endsWith('/LOCK') && line.includes('O_RDWR')) stores.add(path.replace(/(\/index)?\/LOCK$/, ''))
      write(path)
      if (line.includes('O_CREAT')) names.add(path)
    } else if (renames.includes(call)) {
      const [from, to] = named()
      for (const set of [changed, contents, names, stores]) move(set, from, to)
      changed.add(to)
      names.add(to)
    } else if (flushes.includes(call)) {
      contents.delete(descriptors[0])
      for (const name of names) if (dirname(name) === descriptors[0]) names.delete(name)
    }
  }
  return [...changed].flatMap((path) => {
    if ([...stores].some((store) => isWithin(path, store))) return []
    if (contents.has(path)) return { path, missing: 'its content' }
    const name = [...names].find((name) => isWithin(path, name))
    return name === undefined ? [] : { path, missing: `the directory ${dirname(name)}` }
  })
}
