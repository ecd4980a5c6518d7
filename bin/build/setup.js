/**
 * `npm run setup`: builds Samsa in a fresh clone and installs the command `samsa`. It does not install the packages
 * that only the tests need, but keeps them if they are already installed.
 */
import { execFileSync } from 'node:child_process'
import { accessSync, constants, existsSync, mkdirSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

// npm has already printed its error, so a stack trace would only add noise.
process.on('uncaughtException', (error) => {
  if (error.status === undefined) process.stderr.write(`${error.stack}\n`)
  process.exitCode = 1
})

function npm(words) {
  return execFileSync('npm', words, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' }).trim()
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
  return ['lib/node_modules', 'bin'].every((name) => isWritable(join(usual, name))) ? usual : join(homedir(), '.local')
}

execFileSync(process.execPath, ['bin/build/install.js', 'build'], { stdio: 'inherit' })
rmSync('dist', { recursive: true, force: true })
await import('./build.js')
const prefix = commandPrefix()
mkdirSync(join(prefix, 'lib'), { recursive: true })
npm(['install', '--global', '--prefix', prefix, '--ignore-scripts', '.'])

const commands = join(prefix, 'bin')
process.stdout.write(`Installed ${join(commands, 'samsa')}\n`)
if (!process.env.PATH.split(':').includes(commands))
  process.stdout.write(`That folder is not on your PATH. Add it with: export PATH="${commands}:$PATH"\n`)
