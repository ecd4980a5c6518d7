/** The scripts and the ACLs of docs/test/any-cluster.md, in a folder from which `samsa` can be called. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runChild } from '../../../support/children.ts'
import { program, temporaryFolder } from '../../../support/node-process.ts'
import { range } from '../../../support/range.ts'

export const page = await readFile('docs/test/any-cluster.md', 'utf8')

/** The flags with which `unclean.sh` loses records. */
export const [uncleanFlags] = /(?<=`)--partitions 1 [^`]*/.exec(page)

export async function scenarioFolder() {
  const cwd = await temporaryFolder()
  const cleared = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: '', SAMSA_PROFILE: '', SAMSA_COMMAND_CONFIG: '' }
  const own = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), TMPDIR: cwd, PATH: `${cwd}:${process.env.PATH}` }
  const env = { ...process.env, ...cleared, ...own }
  await writeFile(join(cwd, 'samsa'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 })
  for (const [, name, script] of page.matchAll(/^```sh\n# (\S+)\n([^`]*)/gm)) await writeFile(join(cwd, name), script)
  const shell = (line: string) => runChild('sh', ['-c', line], { cwd, env })
  const must = async (line: string) => {
    const { code, stdout, stderr } = await shell(line)
    if (code !== 0) throw new Error(`${line} exited with ${code}:\n${stdout}${stderr}`)
    return stdout
  }
  return { cwd, env, shell, must }
}

/** Starts a secured cluster in `c`, whose user `chaos` has only the documented ACLs and the profile `staging`. */
export async function startSecuredCluster({ cwd, must }, flags = '') {
  await must(`samsa up --dir c --secure --port 0 --timeout 120 ${flags}`)
  await must('echo secret | samsa user create chaos --dir c')
  for (const line of page.match(/^samsa acl allow .*/gm)) await must(`${line} --dir c`)
  const { bootstrap } = JSON.parse(await must('samsa status --dir c --json --timeout 60'))
  const admin = await readFile(join(cwd, 'c/security/admin.properties'), 'utf8')
  const properties = admin.replace(/username=".*?" password=".*?"/, 'username="chaos" password="secret"')
  await writeFile(join(cwd, 'chaos.properties'), properties)
  await must(`samsa profile create staging --bootstrap ${bootstrap} --command-config chaos.properties`)
  await writeFile(join(cwd, 'broker'), 'samsa chaos "$1" "$2" --dir c --timeout 120\n')
  return bootstrap
}

/** Counts the records that a history has acknowledged, but whose values are not in this dump of the log. */
export async function countMissing(history: string, dump: string): Promise<number> {
  const stored = new Set(dump.match(/\d+ \d+ \d+(?= \.*$)/gm))
  const events = (await readFile(history, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  return events
    .filter(({ e }) => e === 'acked')
    .flatMap(({ producer, partition, seq, count }) =>
      range(count).map((index) => `${producer} ${partition} ${seq + index}`),
    )
    .filter((name) => !stored.has(name)).length
}
