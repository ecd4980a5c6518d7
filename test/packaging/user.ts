/** A user who is not root, has an empty home folder, and has every program of this machine except Node.js. */
import type { SpawnOptions } from 'node:child_process'
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { runChild, startChild } from '../support/children.ts'

const nobody = 65_534
const isRoot = process.getuid?.() === 0

/** The Python of the system. Another user may be unable to run the one on root's PATH. */
export const python = isRoot ? '/usr/bin/python3' : 'python3'

/** Returns a folder with links to all programs on the PATH, except Node.js, npm and an installed Samsa. */
function linkPrograms(folder: string): string {
  mkdirSync(folder, { mode: 0o755 })
  const seen = new Set(['node', 'nodejs', 'npm', 'npx', 'samsa'])
  const sources = ['/usr/bin', '/bin', ...(process.env['PATH'] ?? '').split(delimiter)].filter(existsSync)
  for (const source of sources)
    for (const name of readdirSync(source)) {
      if (!seen.has(name)) symlinkSync(join(source, name), join(folder, name))
      seen.add(name)
    }
  return folder
}

/** Creates the user in `folder`. `programs` is a folder that is added to the user's PATH. */
export function createUser(folder: string, programs: string) {
  const [home, temporary] = [join(folder, 'home'), join(folder, 'tmp')]
  const ids = isRoot ? { uid: nobody, gid: nobody } : {}
  chmodSync(folder, 0o755)
  for (const path of [home, temporary]) {
    mkdirSync(path)
    if (isRoot) chownSync(path, nobody, nobody)
  }
  const withoutSamsa = linkPrograms(join(folder, 'programs'))
  const path = [programs, withoutSamsa].join(delimiter)
  const network = Object.entries(process.env).filter(([name]) => /^PIP_|_proxy$|^SSL_CERT_/i.test(name))
  const env = { ...Object.fromEntries(network), HOME: home, TMPDIR: temporary, PATH: path, LANG: 'C.UTF-8' }
  const options: SpawnOptions = { cwd: home, env, ...ids }
  const attempt = (script: string) => runChild('/bin/sh', ['-ec', script], options)
  return {
    home,
    temporary,
    path,
    withoutSamsa,
    /** Runs a shell script, and returns its exit status and output. */
    attempt,
    start: (script: string) => startChild('/bin/sh', ['-ec', script], options),
    write: (name: string, text: string) => writeFileSync(join(home, name), text, { mode: 0o644 }),

    /** Runs a shell script, and returns its output. Throws if it fails. */
    async run(script: string): Promise<string> {
      const { code, stdout, stderr } = await attempt(script)
      if (code !== 0) throw new Error(`"${script}" exited with code ${code}:\n${stdout}${stderr}`)
      return stdout.trim()
    },
  }
}
