/** Collects the licenses of the packages that are bundled into the build. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** License files of third-party code that a package includes. */
const within = {
  'classic-level': ['deps/leveldb/leveldb-1.20/LICENSE', 'deps/snappy/snappy/COPYING'],
  'node-rsa': ['README.md'],
}

/** Returns the folders of the packages that `files` belong to. */
export function packageFoldersOf(files) {
  const folders = files.map((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0])
  return [...new Set(folders)].filter((folder) => folder !== undefined).sort()
}

/** Returns the license texts of the packages that the bundled `files` belong to. */
export function licensesOf(files) {
  return packageFoldersOf(files).map(licenseOf).join('\n')
}

function licenseOf(folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const own = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
  const texts = [...own, ...(within[name] ?? [])].map((file) => readFileSync(join(folder, file), 'utf8').trim())
  const holder = texts.length === 0 ? `${author?.name ?? author ?? `The authors of ${name}`}\n` : ''
  return `${'='.repeat(80)}\n${name} ${version} (${license})\n\n${holder}${texts.join('\n\n')}\n`
}
