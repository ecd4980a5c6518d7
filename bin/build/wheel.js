/** Builds the Python wheel (PEP 427) from the executable and bin/python. The build needs no Python. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { zipSync } from 'fflate'

/** The name `samsa` belongs to an unrelated package on PyPI, which `pip install --upgrade` would install instead. */
const distribution = 'samsa_cluster'

/** Returns the tag of the oldest system that this version of Node.js supports. */
function platformTag(isMusl) {
  const isArm = process.arch === 'arm64'
  if (!isArm && process.arch !== 'x64') throw new Error(`There is no wheel tag for ${process.arch}.`)
  if (process.platform === 'win32') return isArm ? 'win_arm64' : 'win_amd64'
  if (process.platform === 'darwin')
    return `macosx_${parseInt(process.versions.node) < 24 ? 11 : 14}_0_${isArm ? 'arm64' : 'x86_64'}`
  return `${isMusl ? 'musllinux_1_2' : 'manylinux_2_28'}_${isArm ? 'aarch64' : 'x86_64'}`
}

const lines = (...parts) => Buffer.from(parts.map((text) => `${text}\n`).join(''))

/** Returns the name and the content of the wheel. */
export function buildWheel({ manifest: { version, description, license }, executable, licenses, isMusl }) {
  const tag = `py3-none-${platformTag(isMusl)}`
  const info = `${distribution}-${version}.dist-info`
  const script = `${distribution}-${version}.data/scripts/${basename(executable)}`
  const sources = readdirSync('bin/python/samsa').filter((name) => name.endsWith('.py'))
  const files = [
    ...sources.map((name) => [`samsa/${name}`, readFileSync(`bin/python/samsa/${name}`)]),
    ['samsa/py.typed', lines()],
    [script, readFileSync(executable)],
    [`${info}/LICENSES.txt`, licenses],
    [`${info}/entry_points.txt`, lines('[pytest11]', 'samsa = samsa.pytest_plugin')],
    [`${info}/WHEEL`, lines('Wheel-Version: 1.0', 'Generator: samsa', 'Root-Is-Purelib: false', `Tag: ${tag}`)],
    [
      `${info}/METADATA`,
      lines(
        'Metadata-Version: 2.1',
        `Name: ${distribution.replace('_', '-')}`,
        `Version: ${version}`,
        `Summary: ${description}`,
        `License: ${license}`,
        'Classifier: Framework :: Pytest',
        'Requires-Python: >=3.9',
      ),
    ],
  ]
  const digest = (bytes) => createHash('sha256').update(bytes).digest('base64url')
  const records = files.map(([name, bytes]) => `${name},sha256=${digest(bytes)},${bytes.length}`)
  files.push([`${info}/RECORD`, lines(...records, `${info}/RECORD,,`)])
  const unixMode = (name) => ({ os: 3, attrs: (name === script ? 0o100755 : 0o100644) * 0x10000 })
  const entries = Object.fromEntries(files.map(([name, bytes]) => [name, [bytes, unixMode(name)]]))
  return { name: `${distribution}-${version}-${tag}.whl`, bytes: zipSync(entries) }
}
