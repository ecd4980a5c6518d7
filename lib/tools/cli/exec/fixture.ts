/** `samsa fixture`: a temporary cluster that lasts as long as its standard input, and so never outlives its owner. */
import { existsSync } from 'node:fs'
import { cp, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { exit, usageFailure } from '../../common/failure.ts'
import { clientConfigPath, logPath, olderLogPath, securityPath, statePath } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { startNodes } from '../../local-cluster/launch.ts'
import { rejectReservedKeys } from '../../local-cluster/node-config.ts'
import { waitUntilReady } from '../../local-cluster/readiness.ts'
import { adminUser, appUser } from '../../local-cluster/security-files.ts'
import { print } from '../shared/output.ts'
import { clusterVariables } from './cluster-variables.ts'
import type { FixtureFlags } from './flags.ts'
import { emptyFolder, killNodes, topicCreator, withTemporaryCluster } from './temporary-cluster.ts'

/**
 * The versions of the protocol between this command and a fixture that this command supports. Version 2 added
 * `save-logs`, SAMSA_OWNER_PID and client faults. Fixtures of version 1 do not check the version.
 */
const protocolVersions = [1, 2]

/** Starts the cluster, prints its variables, and follows the instructions on standard input. */
export async function fixture(flags: FixtureFlags): Promise<number> {
  rejectReservedKeys(flags.set ?? [])
  const createTopics = await topicCreator(flags.topics, flags.timeout)
  // Ctrl-C also reaches the tests, which must be able to close their clients before the nodes stop.
  if (!process.stdin.isTTY) process.on('SIGINT', () => undefined)
  return withTemporaryCluster('fixture', flags, async (initial) => {
    for (const path of credentialPaths(initial)) await cp(path, `${path}.initial`)
    if ((await createTopics(initial)) !== exit.ok) return exit.failed
    for (const [name, value] of Object.entries(await clusterVariables(initial))) print(`${name}=${value}`)
    print(`SAMSA_FIXTURE_PROTOCOLS=${protocolVersions.join()}`)
    print('')
    for await (const line of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
      if (line === 'stop') break
      if (line === 'save-logs') {
        print(await saveLogs(initial.dir))
        continue
      }
      if (line !== 'reset')
        throw usageFailure(`"${line}" is not an instruction.`, 'Write "reset", "save-logs" or "stop".')
      await reset(initial, flags.timeout * 1000)
      if ((await createTopics(initial)) !== exit.ok) return exit.failed
      print('ok')
    }
    return exit.ok
  }).finally(() => process.stdin.destroy())
}

/** Copies the logs of all nodes to a new folder, because a reset deletes them, and returns its path. */
async function saveLogs(dir: string): Promise<string> {
  const target = await mkdtemp(join(tmpdir(), 'samsa-logs-'))
  const { nodes } = await requireState(dir)
  const paths = nodes.flatMap(({ id }) => [logPath(dir, id), olderLogPath(dir, id)]).filter((path) => existsSync(path))
  await Promise.all(paths.map((path) => cp(path, join(target, basename(path)))))
  return target
}

/** Returns the files that change if a test sets a new password. */
function credentialPaths({ dir, secure }: ClusterState): readonly string[] {
  return secure === true ? [adminUser, appUser].map((user) => clientConfigPath(dir, user)) : []
}

/** Replaces all nodes with empty ones that have the initial addresses and credentials. */
async function reset(initial: ClusterState, timeoutMs: number): Promise<void> {
  const { dir, nodes } = initial
  const ids = nodes.map(({ id }) => id)
  await killNodes(dir)
  await emptyFolder(dir, [statePath(dir), securityPath(dir)])
  for (const path of credentialPaths(initial)) await cp(`${path}.initial`, path)
  await waitUntilReady(await withDirectoryLock(dir, () => startNodes(initial, ids)), ids, ids, timeoutMs)
}
