/** Starts and stops clusters for benchmarks: a build of Samsa, or any other cluster through a control program. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { nodeAllocatorSettings } from '../../lib/node/start/process/garbage-collection.ts'
import { runChild } from '../support/children.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { startCluster } from '../support/cluster-processes.ts'
import type { Target } from './target.ts'
import type { TlsListeners } from './tls-listeners.ts'

/** A cluster that is dedicated to the benchmark. */
export interface Cluster extends Target {
  kill(nodeId: number): Promise<unknown>
  start(nodeId: number): Promise<unknown>
  end(): Promise<unknown>
}

/** How to start Samsa. */
export interface Build {
  readonly name: string
  readonly nodes: number
  /** Path of the executable, such as bin/samsa.cjs. */
  readonly program: string
  readonly set?: Readonly<Record<string, string>>
  /** Arguments to Node.js itself. */
  readonly nodeArgs?: readonly string[]
  /** The executable of Node.js, if it is not the running one. */
  readonly runtime?: string
  readonly tls?: TlsListeners | undefined
}

/** Starts nodes as `samsa up` does. */
export async function startSamsa({ name, nodes, program, set, nodeArgs, runtime, tls }: Build): Promise<Cluster> {
  Object.assign(process.env, nodeAllocatorSettings)
  const cluster = await startCluster({
    detectors: productDetectors,
    roles: Array.from({ length: nodes }, () => 'broker,controller'),
    program: resolve(program),
    runtime,
    set: { ...tls?.nodeConfigs, ...set },
    ...(tls === undefined ? {} : { listenerOf: tls.listenerOf }),
    ...(nodeArgs === undefined ? {} : { nodeArgs }),
  })
  return {
    name,
    addresses: cluster.nodes.map(({ port }) => `127.0.0.1:${port}`),
    tls,
    dataDirs: cluster.nodes.map(({ dataDir }) => dataDir),
    get pids() {
      return cluster.nodes.flatMap(({ pid }) => pid ?? [])
    },
    kill: (nodeId) => cluster.node(nodeId).kill(),
    start: (nodeId) => cluster.node(nodeId).start(),
    async end() {
      // A graceful shutdown lets Node.js write any profiles that were requested.
      await Promise.all(cluster.nodes.map((node) => node.stop()))
      await cluster.end()
    },
  }
}

/**
 * Starts the cluster to compare with. `peer` is the folder of another build of Samsa, or a control program with these
 * commands: `up NODES` starts a new cluster and prints its comma-separated addresses on the last line, `down` stops the
 * cluster, and `pid ID`, `kill ID` and `start ID` act on one node.
 */
export async function startPeer(peer: string, nodes: number): Promise<Cluster> {
  if (statSync(peer).isDirectory()) return startSamsa({ name: 'peer', nodes, program: resolve(peer, 'bin/samsa.cjs') })
  const control = async (...args: readonly string[]): Promise<string> => {
    // Processes that the program starts could keep its output pipe open, so the output goes through a file.
    const { code, stdout } = await runChild('/bin/sh', [
      '-c',
      'out=$(mktemp); "$@" >"$out" 2>&1; code=$?; cat "$out"; rm "$out"; exit $code',
      'sh',
      resolve(peer),
      ...args,
    ])
    if (code !== 0) throw new Error(`${peer} ${args.join(' ')}: ${stdout}`)
    return stripVTControlCharacters(stdout).trim().split('\n').at(-1) ?? ''
  }
  const addresses = (await control('up', String(nodes))).split(',')
  const findPids = async (): Promise<readonly number[]> => {
    const pids: number[] = []
    for (let id = 1; id <= nodes; id++) pids.push(Number(await control('pid', String(id))))
    return pids
  }
  let pids = await findPids()
  return {
    name: 'peer',
    addresses,
    get pids() {
      return pids
    },
    kill: (nodeId) => control('kill', String(nodeId)),
    async start(nodeId) {
      await control('start', String(nodeId))
      pids = await findPids()
    },
    end: () => control('down'),
  }
}
