/**
 * Explains operating system errors to the user: missing permissions, a full, read-only or failing disk, an unusable
 * path, or too many open files. None of these means that data is corrupt.
 */
import { accessSync, constants, type Stats, statSync } from 'node:fs'
import { dirname } from 'node:path'

/** A description of the problem, and advice on how to fix it. */
export interface SystemRefusal {
  readonly message: string
  readonly advice: string
}

interface SystemError {
  readonly code: string
  /** The affected path, or undefined if the system does not report it, as for a write to an open file. */
  readonly path: string | undefined
}

/**
 * The error codes by message. LevelDB reports the C library's message instead of a code, and some messages differ
 * between glibc, musl and macOS.
 */
const codes: readonly (readonly [code: string, text: RegExp])[] = [
  ['EACCES', /^Permission denied$/],
  ['EPERM', /^Operation not permitted$/],
  ['EROFS', /^Read-only file system$/],
  ['ENOTDIR', /^Not a directory$/],
  ['ELOOP', /^(Too many levels of symbolic links|Symbolic link loop)$/],
  ['ENAMETOOLONG', /^File ?name too long$/],
  ['EIO', /^(Input\/output|I\/O) error$/],
  ['EMFILE', /^(Too many open files|No file descriptors available)$/],
  ['ENFILE', /^Too many open files in system$/],
  ['ENOSPC', /^No space left on device$/],
  ['EDQUOT', /^(Dis[ck] quota|Quota) exceeded$/],
]

/**
 * Explains an operating system error, and returns undefined for any other error. `directory` is the data directory, all
 * of which the user must own.
 */
export function systemRefusal(error: unknown, directory?: string): SystemRefusal | undefined {
  const cause = systemError(error)
  if (cause === undefined) return undefined
  const path = cause.path ?? directory
  const subject = path ?? 'a file'
  switch (cause.code) {
    case 'EACCES':
    case 'EPERM':
      // An error without a path is not about a file. It may be about a port, for example.
      return cause.path === undefined ? undefined : explainPermissionError(cause.path, directory)
    case 'EROFS':
      return {
        message: `${subject} is on a file system that is mounted read-only.`,
        advice: 'Remount it read-write, or use another directory.',
      }
    case 'ENOTDIR':
    case 'EEXIST':
      return {
        message: `${subject} is not a directory, or its path leads through a file.`,
        advice: 'Move that file away, or use another directory.',
      }
    case 'ELOOP':
      return {
        message: `${subject} leads through a loop of symbolic links.`,
        advice: 'Fix the links, or use another directory.',
      }
    case 'ENAMETOOLONG':
      return {
        message: `${subject} is longer than its file system allows.`,
        advice: 'Use a directory with a shorter path.',
      }
    case 'EIO':
      return {
        message: `the disk is failing: ${subject} cannot be read or written (input/output error).`,
        advice: "The kernel's log (dmesg) may show the cause. Nothing was changed.",
      }
    case 'EMFILE':
    case 'ENFILE':
      return {
        message: 'too many files are open.',
        advice: 'Raise the limit ("ulimit -n", LimitNOFILE= with systemd) and start again.',
      }
    case 'ENOSPC':
    case 'EDQUOT':
      return {
        message: path === undefined ? 'the disk is full.' : `the disk of ${path} is full.`,
        advice: 'Free some space and try again.',
      }
    default:
      return undefined
  }
}

/** Finds a system error in an error and its chain of causes. */
function systemError(error: unknown): SystemError | undefined {
  for (let current: unknown = error; current instanceof Error; current = current.cause) {
    const { code, path } = current as NodeJS.ErrnoException
    if (code !== undefined && /^E[A-Z0-9]+$/.test(code) && 'syscall' in current) {
      if (current.syscall !== 'mkdir') return code === 'EEXIST' ? undefined : { code, path }
      // Node reports ENOENT for mkdir on a read-only file system.
      return { code: code === 'ENOENT' && path !== undefined ? whyNotWritable(dirname(path)) : code, path }
    }
    const [, file, text = ''] = /IO error: (?:lock )?(\/.*): ([^:]+)$/.exec(current.message) ?? []
    const match = codes.find(([, pattern]) => pattern.test(text))
    if (match !== undefined) return { code: match[0], path: file }
  }
  return undefined
}

/** The error code for creating something in a directory, or in its nearest parent that exists. */
function whyNotWritable(directory: string): string {
  try {
    accessSync(directory, constants.W_OK)
    return 'ENOENT'
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    return code === 'ENOENT' && directory !== dirname(directory) ? whyNotWritable(dirname(directory)) : code
  }
}

/** Explains a permission error by finding the path, or its nearest parent, on which a permission is missing. */
function explainPermissionError(path: string, directory: string | undefined): SystemRefusal {
  const uid = process.getuid?.()
  const user = uid === undefined ? 'this user' : userName(uid)
  // True if a directory further up cannot be entered, which hides its entries.
  let isHidden = false
  for (let blockedPath = path; ; blockedPath = dirname(blockedPath)) {
    const stats = tryStat(blockedPath)
    isHidden ||= stats === 'hidden'
    if (typeof stats === 'object') {
      const deniedAccess = missingPermission(blockedPath, stats.isDirectory(), isHidden)
      if (deniedAccess !== undefined) {
        const owner =
          stats.uid === uid ? `has the mode ${(stats.mode & 0o777).toString(8)}` : `belongs to ${userName(stats.uid)}`
        return {
          message: `${blockedPath} ${owner} and cannot be ${deniedAccess} by ${user}.`,
          advice: advise(blockedPath, stats, directory),
        }
      }
    }
    if (blockedPath === dirname(blockedPath)) break
  }
  return {
    message: `${path} cannot be used by ${user}: the system denies access.`,
    advice: 'Check its attributes (lsattr) and the rules of SELinux or AppArmor.',
  }
}

/** Returns the first kind of access that a node needs to `path` but does not have. */
function missingPermission(path: string, isDirectory: boolean, isTraversed: boolean): string | undefined {
  const may = (mode: number): boolean => {
    try {
      accessSync(path, mode)
      return true
    } catch {
      return false
    }
  }
  if (isTraversed && !may(constants.X_OK)) return 'entered'
  if (!isDirectory && !may(constants.R_OK)) return 'read'
  if (!may(constants.W_OK)) return 'written to'
  return !isDirectory || may(constants.R_OK | constants.X_OK) ? undefined : 'read'
}

/**
 * Returns the advice for a permission error. It suggests changing only the data directory itself, because its parents
 * may belong to the whole system.
 */
function advise(blockedPath: string, { uid: owner }: Stats, directory: string | undefined): string {
  const uid = process.getuid?.()
  if (directory === undefined || uid === undefined) return 'Change its owner or its mode, or use another path.'
  const isOwn = blockedPath === directory || blockedPath.startsWith(`${directory}/`)
  if (!isOwn)
    return `Create ${directory} for that user ("mkdir -p", "chown ${uid}") in a directory that it can enter, or use another directory.`
  const command = owner === uid ? `chmod -R u+rwX ${directory}` : `chown -R ${uid} ${directory}`
  return `Fix that with "${command}", or use another directory.`
}

function userName(uid: number): string {
  return uid === 0 ? 'root' : `user ${uid}`
}

function tryStat(path: string): Stats | 'hidden' | 'missing' {
  try {
    return statSync(path)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES' ? 'hidden' : 'missing'
  }
}
