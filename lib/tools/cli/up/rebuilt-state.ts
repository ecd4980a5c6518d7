/** Rebuilds a cluster.json that an earlier release had not flushed before a power loss. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { parseAddress } from '../../../common/address.ts'
import { parseProperties } from '../../../config/parse.ts'
import { inspectMembership, isNodeDirectory } from '../../../node/start/disk/stopped-node.ts'
import { exit, Failure, failureOfLines } from '../../common/failure.ts'
import { configPath, dataPath, dirFlag, securityPath, statePath } from '../../local-cluster/cluster-files.ts'
import {
  bootstrapText,
  type ClusterState,
  isBlank,
  type NodeState,
  removeState,
  writeState,
} from '../../local-cluster/cluster-state.ts'
import { folderIdentity } from '../../local-cluster/folder-identity.ts'
import { peerListener, propertiesOf, reservedKeys } from '../../local-cluster/node-config.ts'
import { rejectRunningOrphans } from '../../local-cluster/orphans.ts'
import { say } from '../shared/output.ts'

type Membership = Awaited<ReturnType<typeof inspectMembership>>

/** The keys whose generated values depend on ports, paths or flags that the rebuilt state lacks. */
const generatedKeys =
  /^(advertised\.listeners|listener\.security\.protocol\.map|controller\.quorum\.auto\.join\.enable|samsa\.(initial\.security|http\.listener|schema\.registry\.listener))$/

/** The default retention could delete records that the lost settings had kept. */
const noRetention = 'log.retention.ms=-1'

/** Returns the new state, or undefined if no node has data. The caller holds the directory lock. Throws Failure. */
export async function rebuildState(dir: string): Promise<ClusterState | undefined> {
  await rejectRunningOrphans(dir)
  const ids = (await readdir(dir))
    .flatMap((name) => /^node-(\d+)$/.exec(name)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b)
  const stored = await inspectNodes(dir, ids)
  const [newest] = stored
  if (newest?.identity === undefined) {
    await removeState(dir)
    return undefined
  }
  const initialVoters = stored.flatMap(({ identity }) => identity?.initialVoters ?? [])
  const nodes = ids.map((id) => ({
    ...nodeOf(dir, id, newest),
    directoryId: initialVoters.find((voter) => voter.id === id)?.directoryId ?? null,
  }))
  const plain: ClusterState = {
    version: 2,
    bootstrap: bootstrapText(nodes),
    dir,
    clusterId: newest.identity.clusterId,
    settings: [],
    ...(existsSync(securityPath(dir)) ? { secure: true } : {}),
    nodes,
    folder: await folderIdentity(dir),
  }
  const settings = await survivingSettings(plain)
  const state = { ...plain, settings: settings ?? [noRetention] }
  await writeState(state)
  say(`${statePath(dir)} was empty, probably because of a power loss, and was rebuilt from the data of the nodes.`)
  if (settings === undefined)
    say(`The values of --set were lost. The cluster now has ${noRetention}, so that no records expire by mistake.`)
  const lost = settings === undefined ? '--set' : 'your own HTTP or registry listeners'
  say(`If you used --host, --advertise or ${lost}, run "samsa down${dirFlag(dir)}", and pass them to "samsa up" again.`)
  return state
}

/** Reads the formatted directories, and returns the one with the newest metadata first. */
async function inspectNodes(dir: string, ids: readonly number[]): Promise<readonly Membership[]> {
  const stored: Membership[] = []
  try {
    for (const id of ids)
      if (await isNodeDirectory(dataPath(dir, id))) stored.push(await inspectMembership(dataPath(dir, id)))
  } catch (error) {
    throw failureOfLines(exit.failed, error)
  }
  return stored
    .filter(({ identity }) => identity !== undefined)
    .sort((a, b) => b.image.epoch - a.image.epoch || b.image.endOffset - a.image.endOffset)
}

function nodeOf(dir: string, id: number, { image }: Membership): Omit<NodeState, 'directoryId'> {
  const { voters } = image.voters
  const endpoints = image.brokers.get(id)?.endpoints ?? []
  const voter = voters.find((candidate) => candidate.id === id)
  const peer = parseAddress(voter?.address ?? '') ?? endpoints.find(({ listener }) => listener === peerListener)
  if (peer === undefined || image.brokers.size === 0)
    throw new Failure(exit.failed, `${statePath(dir)} is empty, and node ${id} has never joined the cluster.`, {
      advice: `Restore the file, or move ${image.brokers.size === 0 ? dir : dataPath(dir, id)} away and try again.`,
    })
  const port = endpoints.find(({ listener }) => listener === 'PLAINTEXT' || listener === 'SASL_SSL')?.port ?? null
  const isController = voter !== undefined || voters.some((other) => image.brokers.has(other.id))
  return {
    id,
    host: peer.host,
    port,
    peerPort: peer.port,
    httpPort: null,
    pid: null,
    dataDir: dataPath(dir, id),
    roles: [...(port === null ? [] : ['broker']), ...(isController ? ['controller'] : [])],
    rack: image.brokers.get(id)?.rack ?? undefined,
    votes: voter !== undefined,
    wasReady: true,
    stopped: true,
    startedAt: null,
  }
}

/** Derives the values of `--set` from a node's config file. Returns undefined if all of those files are lost too. */
async function survivingSettings(state: ClusterState): Promise<readonly string[] | undefined> {
  for (const node of state.nodes) {
    const path = configPath(state.dir, node.id)
    const text = await readFile(path, 'utf8').catch(() => '')
    if (isBlank(text)) continue
    const generated = parseProperties(path, propertiesOf(state, node)).entries
    return [...parseProperties(path, text).entries]
      .filter(
        ([key, { value }]) => !reservedKeys.has(key) && !generatedKeys.test(key) && generated.get(key)?.value !== value,
      )
      .map(([key, { value }]) => `${key}=${value}`)
  }
  return undefined
}
