/**
 * `npm run package`: builds the single executable and the Python wheel for this platform from dist/, and writes them to
 * dist/package/ or to the folder in the first argument. The executable contains the Node.js that runs this script.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import { codecPackages } from './binary-packages.js'
import { licensesOf } from './licenses.js'
import { npmCommand } from './npm.js'
import { buildWheel } from './wheel.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const output = resolve(process.argv[2] ?? join(root, 'dist/package'))
process.chdir(root)

const readJson = (path) => JSON.parse(fs.readFileSync(path, 'utf8'))
const manifest = readJson('package.json')
/** The flag in Node.js that marks a single executable. */
const seaFlag = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2'
/** The injection tool that the documentation of Node.js uses. Only this script needs it, so npm fetches it on demand. */
const postject = 'postject@1.0.0-alpha.6'
const isMusl = process.platform === 'linux' && process.report.getReport().header.glibcVersionRuntime === undefined

function refuse(message) {
  process.stderr.write(`${message}\n  Run this command with a Node.js from nodejs.org.\n`)
  process.exit(1)
}

function filesBelow(folder) {
  const paths = fs.readdirSync(folder, { recursive: true }).map((name) => join(folder, name).replaceAll('\\', '/'))
  return paths.filter((path) => fs.statSync(path).isFile())
}

/** Adds the folders of the named packages and their dependencies. Binaries for other platforms are not installed. */
function addPackages(folders, importer, names) {
  const searched = createRequire(resolve(importer, 'package.json')).resolve.paths('package')
  for (const name of names) {
    const path = searched.map((parent) => join(parent, name)).find(fs.existsSync)
    if (path === undefined || name.endsWith(isMusl ? '-gnu' : '-musl')) continue
    const folder = relative(root, path).replaceAll('\\', '/')
    if (folders.has(folder)) continue
    const { dependencies, optionalDependencies } = readJson(join(folder, 'package.json'))
    addPackages(folders.add(folder), folder, Object.keys({ ...dependencies, ...optionalDependencies }))
  }
  return folders
}

/**
 * Returns the files that the command needs. They include the connectors' database drivers, because users cannot install
 * packages into a single executable.
 */
function programFiles() {
  const drivers = ['pg', 'mysql2', ...(isBuiltin('node:sqlite') ? [] : ['libsql'])]
  const names = [...codecPackages, 'classic-level', ...drivers]
  const packages = [...addPackages(new Set(), '.', names)]
  const unused = new RegExp(
    `^dist/(compiled/|package/|inputs)|/classic-level/(deps/|prebuilds/(?!${process.platform}-))|\\.(map|[cm]?ts|md)$`,
  )
  const paths = ['package.json', 'bin/samsa.cjs', ...['bin/runtime', 'dist', ...packages].flatMap(filesBelow)]
  const used = paths.filter((path) => !unused.test(path)).sort()
  return new Map(used.map((path) => [path, fs.readFileSync(path)])).set('LICENSES.txt', allLicenses(packages))
}

function allLicenses(packages) {
  const places = ['LICENSE', '../LICENSE', '../share/doc/nodejs/LICENSE']
  const runtime = places.map((place) => join(dirname(process.execPath), place)).find(fs.existsSync)
  if (runtime === undefined)
    refuse(`The license of ${process.execPath} is missing, and the executable must include it.`)
  const parts = ['LICENSE', 'dist/LICENSES.txt', runtime].map((path) => fs.readFileSync(path, 'utf8'))
  return Buffer.from([...parts, licensesOf(packages)].join(`\n${'='.repeat(80)}\n`))
}

/** Writes the application and its assets to `folder`/blob, in the format that Node.js reads from an executable. */
function writeBlob(folder, files) {
  const main = fs.readFileSync('bin/build/executable.cjs')
  const archive = gzipSync(serialize(files))
  const hash = createHash('sha256').update(archive).update(main).update(fs.readFileSync(process.execPath))
  const id = `${manifest.version}-${hash.digest('hex').slice(0, 16)}`
  const sizes = JSON.stringify(Array.from(files, ([name, bytes]) => [name, Buffer.byteLength(bytes)]))
  const assets = { files: archive, sizes, id, reversedFlag: [...seaFlag].reverse().join('') }
  const config = JSON.stringify({
    main: 'main',
    output: 'blob',
    disableExperimentalSEAWarning: true,
    assets: Object.fromEntries(Object.keys(assets).map((name) => [name, name])),
  })
  for (const [name, bytes] of Object.entries({ ...assets, main, config })) fs.writeFileSync(join(folder, name), bytes)
  execFileSync(process.execPath, ['--experimental-sea-config', 'config'], { cwd: folder, stdio: 'pipe' })
}

function buildExecutable(path, files) {
  const codesign = (...words) => process.platform === 'darwin' && execFileSync('codesign', [...words, path])
  const folder = fs.mkdtempSync(join(tmpdir(), 'samsa-package-'))
  try {
    writeBlob(folder, files)
    fs.rmSync(path, { force: true })
    fs.writeFileSync(path, fs.readFileSync(process.execPath), { mode: 0o755 })
    codesign('--remove-signature')
    const words = [path, 'NODE_SEA_BLOB', 'blob', '--sentinel-fuse', seaFlag, '--macho-segment-name', 'NODE_SEA']
    const options = { cwd: folder, stdio: 'pipe', encoding: 'utf8' }
    execFileSync(...npmCommand(['exec', '--yes', '--', postject, ...words]), options)
    codesign('--sign', '-')
  } finally {
    fs.rmSync(folder, { recursive: true })
  }
}

const { node_shared, node_shared_libuv, node_shared_openssl } = process.config.variables
if (node_shared || node_shared_libuv || node_shared_openssl)
  refuse(`${process.execPath} needs shared libraries that other machines may not have.`)

const files = programFiles()
const executable = join(output, process.platform === 'win32' ? 'samsa.exe' : 'samsa')
const licenses = files.get('LICENSES.txt')
fs.mkdirSync(output, { recursive: true })
buildExecutable(executable, files)
fs.writeFileSync(join(output, 'LICENSES.txt'), licenses)
const wheel = buildWheel({ manifest, executable, licenses, isMusl })
fs.writeFileSync(join(output, wheel.name), wheel.bytes)
for (const path of [executable, join(output, wheel.name)])
  process.stdout.write(`${path} (${Math.round(fs.statSync(path).size / 1e6)} MB)\n`)
