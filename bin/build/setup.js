/**
 * `npm run setup`: builds Samsa in a fresh clone and installs the command `samsa`. It does not install the packages
 * that only the tests need, but keeps them if they are already installed.
 */
import { execFileSync } from 'node:child_process'
import { accessSync, constants, existsSync, mkdirSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { npmCommand } from './npm.js'

const isWindows = process.platform === 'win32'
/** The folders of packages and of commands in an npm prefix. */
const [packagesFolder, commandsFolder] = isWindows ? ['node_modules', ''] : ['lib/node_modules', 'bin']

// npm has already printed its error, so a stack trace would only add noise.
process.on('uncaughtException', (error) => {
  if (error.status === undefined) process.stderr.write(`${error.stack}\n`)
  process.exitCode = 1
})

function npm(words) {
  return execFileSync(...npmCommand(words), { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' }).trim()
}

function isWritable(folder) {
  if (!existsSync(folder)) return isWritable(dirname(folder))
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** Returns npm's global prefix, or ~/.local if the user has no permission to write there. */
function commandPrefix() {
  const usual = npm(['prefix', '--global'])
  return [packagesFolder, commandsFolder].every((name) => isWritable(join(usual, name)))
    ? usual
    : join(homedir(), '.local')
}

execFileSync(process.execPath, ['bin/build/install.js', 'build'], { stdio: 'inherit' })
rmSync('dist', { recursive: true, force: true })
await import('./build.js')
const prefix = commandPrefix()
mkdirSync(join(prefix, packagesFolder), { recursive: true })
npm(['install', '--global', '--prefix', prefix, '--ignore-scripts', '.'])

const commands = join(prefix, commandsFolder)
process.stdout.write(`Installed ${join(commands, 'samsa')}\n`)
const advice = isWindows
  ? `Add it in PowerShell with: $env:Path = "${commands};$env:Path"`
  : `Add it with: export PATH="${commands}:$PATH"`
if (!process.env.PATH.split(delimiter).some((folder) => resolve(folder) === resolve(commands)))
  process.stdout.write(`That folder is not on your PATH. ${advice}\n`)
