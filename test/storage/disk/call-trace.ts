/** Records the calls of a component to its dependencies, and lets a test delay them or make them fail. */
import { setImmediate as turn } from 'node:timers/promises'
import { changedFile, type FileFolder, type GrowingFile, wrapFolder } from '../../../storage/disk/folder.ts'

/** A list of calls. Asynchronous calls take a turn of the event loop, so a call that is not awaited is visible. */
export class CallTrace {
  #calls: string[] = []
  #inFlight = 0
  readonly #failures = new Map<string, Error>()
  readonly #gates = new Map<string, Promise<void>>()

  /** Records a synchronous call. The prefix "+" means that an earlier call is still in flight. */
  note(call: string): void {
    this.#calls.push(this.#inFlight > 0 ? `+${call}` : call)
    const failure = takeMatch(this.#failures, call)
    if (failure !== undefined) throw failure
  }

  /** Records an asynchronous call, and performs `action` when it completes. */
  async run<T>(call: string, action: () => T | Promise<T>): Promise<T> {
    this.#calls.push(this.#inFlight++ > 0 ? `+${call}` : call)
    const failure = takeMatch(this.#failures, call)
    try {
      await (takeMatch(this.#gates, call) ?? turn())
      if (failure !== undefined) throw failure
      return await action()
    } finally {
      this.#inFlight--
    }
  }

  /** Makes the next call that starts with `prefix` fail. */
  fail(prefix: string, error: Error): void {
    this.#failures.set(prefix, error)
  }

  /** Keeps the next call that starts with `prefix` in flight until the returned function is called. */
  hold(prefix: string): () => void {
    let release: () => void
    this.#gates.set(prefix, new Promise((resolve) => (release = resolve)))
    return () => release()
  }

  /** Returns and forgets the calls so far. The list ends with "..." if a call is still in flight. */
  take(): string[] {
    return [...this.#calls.splice(0), ...(this.#inFlight > 0 ? ['...'] : [])]
  }
}

function takeMatch<T>(byPrefix: Map<string, T>, call: string): T | undefined {
  const [prefix = '', value] = [...byPrefix].find(([start]) => call.startsWith(start)) ?? []
  byPrefix.delete(prefix)
  return value
}

/** Lets the calls that are not held complete, along with the calls that follow from them. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 10; i++) await turn()
}

export const ioError = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' })
export const fullError = Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })

/** Wraps a folder so that all changes are traced. `label` shortens the file names. */
export function tracedFolder(folder: FileFolder, trace: CallTrace, label = (name: string) => name): FileFolder {
  const traced = (file: GrowingFile, name: string): GrowingFile =>
    changedFile(file, {
      write(parts, offset, now) {
        const call = `${label(name)} ${offset}+${parts.reduce((sum, part) => sum + part.length, 0)}`
        if (!now) return trace.run(`write ${call}`, () => file.write(parts, offset, false))
        trace.note(`writeSync ${call}`)
        return file.write(parts, offset, true)
      },
      sync: () => trace.run(`sync ${label(name)}`, () => file.sync()),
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
    remove: (name) => trace.run(`remove ${label(name)}`, () => files.remove(name)),
    rename: (name, newName) => trace.run(`rename ${label(name)} ${label(newName)}`, () => files.rename(name, newName)),
    sync: () => trace.run('sync folder', () => files.sync()),
    close: () => trace.note('close folder'),
  }
}
