/**
 * Installs packages in the versions of package-lock.json, unless they are already installed. The argument `build`
 * selects the packages that the build needs, and `all` adds the packages for tests.
 *
 * The command `samsa` and running nodes use this clone's node_modules. The packages are therefore installed in a
 * staging folder, which replaces node_modules only after the installation has succeeded.
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { refusal } from '../runtime/node-version.cjs'
import { npmCommand } from './npm.js'

const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))
const { dependencies, optionalDependencies, devDependencies, buildDependencies } = readJson('package.json')

// A clone that already has the packages for tests keeps them.
const needsAll = process.argv[2] === 'all' || existsSync('node_modules/tap')
const wanted = Object.entries(devDependencies).filter(([name]) => needsAll || buildDependencies.includes(name))
const manifest = { dependencies, optionalDependencies, devDependencies: Object.fromEntries(wanted) }

function isUpToDate() {
  const required = Object.keys({ ...dependencies, ...manifest.devDependencies }).map((name) => `node_modules/${name}`)
  return Object.entries(readJson('package-lock.json').packages).every(([folder, { version }]) => {
    const path = join(folder, 'package.json')
    return folder === '' || (existsSync(path) ? readJson(path).version === version : !required.includes(folder))
  })
}

/** Returns whether the installation succeeded. */
function install() {
  const staging = mkdtempSync('.setup-')
  try {
    writeFileSync(join(staging, 'package.json'), JSON.stringify(manifest))
    copyFileSync('package-lock.json', join(staging, 'package-lock.json'))
    // `npm pack --dry-run` passes its flag on through the environment, and `npm pack --json` needs stdout for itself.
    const flags = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--no-dry-run']
    if (spawnSync(...npmCommand(['install', ...flags]), { cwd: staging, stdio: ['ignore', 2, 2] }).status !== 0)
      return false
    if (existsSync('node_modules')) renameSync('node_modules', join(staging, 'replaced'))
    renameSync(join(staging, 'node_modules'), 'node_modules')
    return true
  } catch (error) {
    if (error.syscall !== 'rename') throw error
    // Windows cannot rename a folder from which a running process has loaded a binary.
    process.stderr.write(`Cannot replace node_modules (${error.code}). Stop all clusters with "samsa down" first.\n`)
    return false
  } finally {
    rmSync(staging, { recursive: true })
  }
}

if (refusal !== undefined) {
  process.stderr.write(`${refusal}\n`)
  process.exitCode = 1
} else if (!isUpToDate()) {
  process.stderr.write(`Installing the packages for the build${needsAll ? ' and the tests' : ''}.\n`)
  if (!install()) process.exitCode = 1
}
