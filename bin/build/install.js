/**
 * Installs packages in the versions of package-lock.json, unless they are already installed. The argument `build`
 * selects the product's libraries and the compilers, and `all` adds the packages for tests.
 *
 * The command `samsa` and running nodes use this clone's node_modules. The packages are therefore installed in a
 * staging folder, which replaces node_modules only after the installation has succeeded.
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { refusal } from '../runtime/node-version.cjs'
import { bundledPackages } from './bundled-packages.js'
import { npmCommand } from './npm.js'

const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))
const { dependencies, optionalDependencies, devDependencies } = readJson('package.json')
const forBuild = ['esbuild', 'typescript-7', ...bundledPackages]

// A clone that already has the packages for tests keeps them.
const needsAll = process.argv[2] === 'all' || existsSync('node_modules/tap')
const wanted = Object.entries(devDependencies).filter(([name]) => needsAll || forBuild.includes(name))
const manifest = { dependencies, optionalDependencies, devDependencies: Object.fromEntries(wanted) }

function isUpToDate() {
  const required = Object.keys({ ...dependencies, ...manifest.devDependencies }).map((name) => `node_modules/${name}`)
  return Object.entries(readJson('package-lock.json').packages).every(([folder, { version }]) => {
    const path = join(folder, 'package.json')
    return folder === '' || (existsSync(path) ? readJson(path).version === version : !required.includes(folder))
  })
}

/** Runs `npm install` in a folder, and returns whether it succeeded. */
function npmInstall(folder) {
  // `npm pack --dry-run` passes its flag on through the environment, and `npm pack --json` needs stdout for itself.
  const flags = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--no-dry-run', '--no-save']
  return spawnSync(...npmCommand(['install', ...flags]), { cwd: folder, stdio: ['ignore', 2, 2] }).status === 0
}

/** Returns whether the installation succeeded. */
function install() {
  // Windows cannot replace a folder from which a running node has loaded a binary, so npm updates it in place there.
  if (process.platform === 'win32' && existsSync('node_modules')) return npmInstall('.')
  const staging = mkdtempSync('.setup-')
  try {
    writeFileSync(join(staging, 'package.json'), JSON.stringify(manifest))
    copyFileSync('package-lock.json', join(staging, 'package-lock.json'))
    if (!npmInstall(staging)) return false
    if (existsSync('node_modules')) renameSync('node_modules', join(staging, 'replaced'))
    renameSync(join(staging, 'node_modules'), 'node_modules')
    return true
  } finally {
    rmSync(staging, { recursive: true, maxRetries: 5 })
  }
}

if (refusal !== undefined) {
  process.stderr.write(`${refusal}\n`)
  process.exitCode = 1
} else if (!isUpToDate()) {
  process.stderr.write(`Installing the packages for the build${needsAll ? ' and the tests' : ''}.\n`)
  if (!install()) process.exitCode = 1
}
