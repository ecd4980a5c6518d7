/** Finds a user's command, controls it together with all processes that it starts, and cleans up after a kill. */
import { type ChildProcess, spawn, type SpawnOptions, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, delimiter, dirname, extname, join } from 'node:path'
import { hasOnlyZombies } from './process-table.ts'
import { isWindows, windowsProgram } from './system.ts'

/** Returns the file that a shell would run for a program, or undefined if there is none. */
export function findProgram(program: string): string | undefined {
  const path = process.env['PATH'] ?? '/usr/bin:/bin'
  const folders = [...(isWindows ? ['.'] : []), ...path.split(delimiter).map((folder) => folder.replaceAll('"', ''))]
  const bases = basename(program) === program ? folders.map((folder) => join(folder, program)) : [program]
  const extensions = isWindows ? (process.env['PATHEXT'] ?? '.COM;.EXE;.BAT;.CMD').split(';') : []
  return bases.flatMap((base) => [...extensions, ''].map((extension) => base + extension)).find(existsSync)
}

/**
 * Returns the first argument that a batch file, such as npm.cmd or mvn.cmd, cannot pass on intact. cmd.exe ends a
 * command at a line break, may expand `%NAME%`, and runs the operators after an embedded quote when it expands `%*`.
 */
export function unpassableArgument([program = '', ...args]: readonly string[]): string | undefined {
  if (!isWindows || !/^\.(cmd|bat)$/i.test(extname(findProgram(program) ?? ''))) return undefined
  let isExposed = false
  const hasVariable = (argument: string): boolean =>
    argument
      .split('%')
      .slice(1, -1)
      .some((name) => process.env[name] !== undefined)
  return args.find(
    (argument) =>
      hasVariable(argument) ||
      [...argument].some((character) => {
        if (character === '"') isExposed = !isExposed
        return /[\r\n]/.test(character) || (isExposed && /[&|<>^]/.test(character))
      }),
  )
}

/**
 * Sends a signal to a detached command and its descendants. Windows can only kill them, and only while the command
 * itself is running.
 */
export function signalTree(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return
  if (isWindows) {
    // The pid of a process that has exited may already belong to another program.
    if (child.exitCode !== null || child.signalCode !== null) return
    const words = ['/F', '/T', '/PID', String(child.pid)]
    spawnSync(windowsProgram('taskkill.exe'), words, { stdio: 'ignore', windowsHide: true })
    child.kill()
    return
  }
  try {
    process.kill(-child.pid, signal)
  } catch {
    // All processes of the group have already exited.
  }
}

/** Whether any process in the group of a detached command is still running. */
export async function hasLiveProcesses({ pid }: ChildProcess): Promise<boolean> {
  if (pid === undefined || isWindows) return false
  try {
    process.kill(-pid, 0)
  } catch {
    return false
  }
  return !(await hasOnlyZombies(pid))
}

/** The Unix cleanup is a shell script, because a shell starts quickly and needs little memory. */
const unixCleanup = `
read -r line
rm -f "$0"/*.properties
"$@"
rm -rf "$0"
`

const windowsCleanup = `
const fs = require('fs'), { join } = require('path'), [dir, program, ...args] = process.argv.slice(1)
process.stdin.on('error', () => {}).resume().on('close', () => {
  for (const name of fs.readdirSync(dir)) if (name.endsWith('.properties')) fs.rmSync(join(dir, name), { force: true })
  require('child_process').spawnSync(program, args, { stdio: 'ignore', windowsHide: true })
  fs.rmSync(dir, { recursive: true, force: true, maxRetries: 10 })
})
`

/**
 * Starts a process that outlives this one, and cleans up when its standard input closes. It deletes the config files in
 * `dir`, runs `command`, and deletes `dir`.
 */
export function spawnCleanup(dir: string, command: readonly string[]): ChildProcess {
  const options: SpawnOptions = { detached: true, stdio: ['pipe', 'ignore', 'ignore'], cwd: dirname(dir) }
  if (!isWindows) return spawn('/bin/sh', ['-c', unixCleanup, dir, ...command], options)
  return spawn(process.execPath, ['-e', windowsCleanup, '--', dir, ...command], options)
}
