/**
 * The entry point of the single executable. It unpacks the npm package into a cache, and runs the command from there.
 *
 * A single executable ignores the options of Node.js, but nodes and sandboxes need V8 flags. The cache therefore also
 * gets a copy of the executable that behaves as plain Node.js, and child processes start exactly as in the npm package.
 */
'use strict'

const fs = require('node:fs')
const { createRequire } = require('node:module')
const { homedir } = require('node:os')
const { dirname, join, resolve } = require('node:path')
const { getAsset, getRawAsset } = require('node:sea')

const isWindows = process.platform === 'win32'
const runtimeName = isWindows ? 'node.exe' : 'node'
/** The age at which a staging folder counts as left over from an interrupted run, and is deleted. */
const abandonedMs = 3_600_000

function cacheFolder() {
  const { SAMSA_CACHE_DIR, XDG_CACHE_HOME, LOCALAPPDATA } = process.env
  if (SAMSA_CACHE_DIR) return resolve(SAMSA_CACHE_DIR)
  if (isWindows && LOCALAPPDATA) return join(LOCALAPPDATA, 'samsa-cache')
  return resolve(
    XDG_CACHE_HOME || join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache'),
    'samsa',
  )
}

/** Throws if another user could replace the code in a folder. On Windows, the user's profile is private already. */
function requirePrivate(folder) {
  if (isWindows) return
  const { uid, mode } = fs.statSync(folder)
  if (uid !== process.geteuid() && uid !== 0) throw new Error(`${folder} belongs to another user`)
  // In a folder with the sticky bit, such as /tmp, only the owner of an entry can replace it.
  if ((mode & 0o002) !== 0 && (mode & 0o1000) === 0) throw new Error(`every user may write to ${folder}`)
}

/** Writes a copy of this executable, and resets the flag that makes Node.js run the embedded application. */
function writeRuntime(path) {
  const bytes = fs.readFileSync(process.execPath)
  // The flag's name is stored reversed, because it must occur only once in the executable.
  const flag = `${[...getAsset('reversedFlag', 'utf8')].reverse().join('')}:`
  bytes.write('0', bytes.indexOf(flag) + flag.length)
  fs.writeFileSync(path, bytes, { mode: 0o755 })
  // macOS does not run a program whose signature no longer matches.
  if (process.platform === 'darwin')
    require('node:child_process').execFileSync('/usr/bin/codesign', ['--force', '--sign', '-', path], { stdio: 'pipe' })
}

/** Creates `folder` with one rename, so that other processes see either all of it or nothing. */
function unpack(folder) {
  const cache = dirname(folder)
  for (const name of fs.readdirSync(cache)) {
    const startedAt = /^samsa-unpacking-(\d+)-/.exec(name)?.[1]
    if (Date.now() - Number(startedAt) > abandonedMs) fs.rmSync(join(cache, name), { recursive: true, force: true })
  }
  const staging = fs.mkdtempSync(join(cache, `samsa-unpacking-${Date.now()}-`))
  try {
    const files = require('node:v8').deserialize(require('node:zlib').gunzipSync(getRawAsset('files')))
    for (const [name, bytes] of files) {
      fs.mkdirSync(dirname(join(staging, name)), { recursive: true, mode: 0o755 })
      fs.writeFileSync(join(staging, name), bytes, { mode: 0o644 })
    }
    writeRuntime(join(staging, runtimeName))
    // Other users may run the files that root has unpacked, if they can enter the cache folder.
    fs.chmodSync(staging, 0o755)
    fs.renameSync(staging, folder)
  } catch (error) {
    // If the folder exists, another process was faster.
    if (!fs.existsSync(folder)) throw error
  } finally {
    fs.rmSync(staging, { recursive: true, force: true })
  }
}

/**
 * Returns the name of a file that is missing or truncated, as after a power loss. An empty script is valid JavaScript,
 * so a command would do nothing and report success.
 */
function findIncompleteFile(folder) {
  const sizeOf = (name) => fs.statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.size
  // On macOS, the size of the runtime depends on its signature.
  if (!sizeOf(runtimeName)) return runtimeName
  return JSON.parse(getAsset('sizes', 'utf8')).find(([name, size]) => sizeOf(name) !== size)?.[0]
}

/** Returns the folder with the unpacked files of this build. */
function install() {
  const cache = cacheFolder()
  const folder = join(cache, getAsset('id', 'utf8'))
  fs.mkdirSync(cache, { recursive: true, mode: 0o700 })
  requirePrivate(cache)
  if (!fs.existsSync(folder)) unpack(folder)
  requirePrivate(folder)
  const file = findIncompleteFile(folder)
  if (file !== undefined)
    throw new Error(`${folder} is incomplete (${file} is missing or truncated), and must be deleted`)
  try {
    fs.accessSync(join(folder, runtimeName), fs.constants.X_OK)
  } catch {
    throw new Error(`programs in ${folder} cannot be executed; its file system may be mounted with "noexec"`)
  }
  return folder
}

function main() {
  let folder
  try {
    folder = install()
  } catch (error) {
    process.stderr.write(
      `samsa: cannot use the cache for its program files: ${error.message}.\n` +
        '  Set SAMSA_CACHE_DIR to a private folder that is writable and allows executing programs.\n',
    )
    process.exitCode = 1
    return
  }
  const program = join(folder, 'bin/samsa.cjs')
  process.execPath = join(folder, runtimeName)
  process.argv.splice(0, 2, process.execPath, program)
  createRequire(program)(program)
}

main()
