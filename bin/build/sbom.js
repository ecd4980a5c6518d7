/** Lists the packages whose code is in the build. `npm sbom` cannot tell them from the packages for tests. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageFoldersOf } from './licenses.js'

function componentOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
  return {
    type: 'library',
    name,
    version,
    purl,
    ...(typeof license === 'string' && { licenses: [{ expression: license }] }),
  }
}

/** Returns a software bill of materials in the CycloneDX format, for the packages that `files` belong to. */
export function sbomOf(files) {
  const components = new Map(
    packageFoldersOf(files)
      .map(componentOf)
      .map((component) => [component.purl, component]),
  )
  const metadata = { component: { ...componentOf('.'), type: 'application' } }
  return { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components: [...components.values()] }
}
