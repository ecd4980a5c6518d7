/**
 * Imitates macOS on Linux, with a copy of the build that takes the code paths of macOS. The kernel, `ps` and the native
 * binaries still come from Linux, so this shows only that Samsa's own code for macOS works.
 */
import { cp, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { transform } from 'esbuild'
import type { Test } from 'tap'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import type { OtherSystem } from '../support/page-run.ts'

const sysctlScript = `#!/bin/sh
[ "$*" = '-n kern.bootsessionuuid' ] && tr a-f A-F </proc/sys/kernel/random/boot_id
`

/** Copies and edits the package in the directory `original`. The copy is removed after the test. */
export async function imitateMacOs(t: Test, original: string): Promise<OtherSystem> {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const filter = (path: string): boolean => !/\.map$|\/compiled$/.test(path)
  for (const name of ['package.json', 'bin', 'dist'])
    await cp(join(original, name), join(folder, name), { recursive: true, filter })
  await symlink(resolve('node_modules'), join(folder, 'node_modules'))
  await writeFile(join(folder, 'sysctl'), sysctlScript, { mode: 0o755 })

  const edits = new Map([
    ['process.platform', '"darwin"'],
    ['/proc', '/no-proc'],
    ['/usr/sbin/sysctl', join(folder, 'sysctl')],
    // The copy has its own control sockets, so that it does not contact the nodes of other tests.
    ['/tmp/samsa-', join(folder, 'sockets-')],
  ])
  const unused = new Set(edits.keys())
  const chunks = (await readdir(join(folder, 'dist/bin'))).map((name) => join(folder, 'dist/bin', name))
  for (const path of chunks.filter((name) => name.endsWith('.js'))) {
    const pattern = /process\.platform|(?<=["`])(\/proc\b|\/usr\/sbin\/sysctl|\/tmp\/samsa-)/g
    // The build breaks its lines anywhere, even inside strings.
    const { code } = await transform(await readFile(path, 'utf8'))
    const edited = code.replaceAll(pattern, (text) => {
      unused.delete(text)
      return edits.get(text) ?? text
    })
    await writeFile(path, edited)
  }
  if (unused.size > 0) throw new Error(`the build no longer contains ${[...unused].join(', ')}`)

  // Programs that are started from the Dock or by CI have no UTF-8 locale.
  const launcher = join(folder, 'samsa')
  const script = `#!/bin/sh\nLC_ALL=C exec "${process.execPath}" "${folder}/bin/samsa.cjs" "$@"\n`
  await writeFile(launcher, script, { mode: 0o755 })
  return { launcher, withUnixPaths: (text) => text }
}
