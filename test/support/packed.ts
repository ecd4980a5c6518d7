/** Creates the package with `npm pack`, and supports tests that install it with a package manager. */
import { cp, mkdir, readdir, readFile, symlink } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { runChild } from './children.ts'

/** Environment for package managers. It suppresses all messages that are not about the installation. */
export const installing = {
  ...process.env,
  // The test runner removes NODE_EXTRA_CA_CERTS from the environment, and passes it as NPM_CA_CERTS.
  NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? process.env['NPM_CA_CERTS'],
  CI: 'true',
  NO_COLOR: '1',
  npm_config_fund: 'false',
  npm_config_audit: 'false',
  npm_config_update_notifier: 'false',
}

/** Packs a copy of the clone, because packing rebuilds dist/, which other tests are using. */
export async function packSamsa(folder: string): Promise<{ readonly tarball: string; readonly files: string[] }> {
  const copy = join(folder, 'clone')
  await mkdir(copy)
  const left = new Set(['.git', 'node_modules', 'dist', 'dist-test', 'test', '.samsa'])
  for (const name of await readdir('.'))
    if (!left.has(name) && !name.endsWith('.tgz')) await cp(name, join(copy, name), { recursive: true })
  // npm does not find the dependencies of a bundled package behind a symbolic link.
  const { packages } = JSON.parse(await readFile('package-lock.json', 'utf8'))
  await mkdir(join(copy, 'node_modules'))
  for (const name of (await readdir('node_modules')).filter((entry) => !entry.startsWith('.'))) {
    const path = `node_modules/${name}`
    await (packages[path]?.inBundle
      ? cp(path, join(copy, path), { recursive: true })
      : symlink(resolve(path), join(copy, path)))
  }
  const packed = await runChild('npm', ['pack', '--json', '--pack-destination', folder], { cwd: copy, env: installing })
  if (packed.code !== 0) throw new Error(`npm pack failed: ${packed.stderr}`)
  // Lifecycle scripts may print output before the JSON array.
  const [made] = JSON.parse(packed.stdout.slice(packed.stdout.indexOf('['))) as [
    { readonly filename: string; readonly files: readonly { readonly path: string }[] },
  ]
  return { tarball: join(folder, made.filename), files: made.files.map((file) => file.path) }
}

/** Returns whether a package manager failed because the registry is unreachable and the packages are not cached. */
export function isOffline({ stdout, stderr }: { readonly stdout: string; readonly stderr: string }): boolean {
  return /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ENOTCACHED|network/i.test(stdout + stderr)
}

/**
 * Returns the versions of the lockfile, to which a test installation pins the indirect dependencies, so that no new
 * release can fail a commit. With `LATEST_RELEASES=1`, it pins nothing.
 */
export async function lockedVersions(): Promise<Record<string, string>> {
  if (process.env['LATEST_RELEASES'] === '1') return {}
  const { packages } = JSON.parse(await readFile('package-lock.json', 'utf8'))
  const installed = Object.entries(packages)
    .filter(([path, { dev, devOptional, optional }]) => path !== '' && !dev && !devOptional && !optional)
    .map(([path, { version }]) => [path.split('node_modules/').at(-1), version])
  // Package managers have no common syntax for a package that is installed in several versions.
  const isUnique = ([name, version]) => installed.every((other) => other[0] !== name || other[1] === version)
  return Object.fromEntries(installed.filter(isUnique))
}
