/**
 * Runs a real node in a separate process, with `samsa node start` from the build. The node listens on a free port and
 * keeps its data in a temporary folder.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { type Child, endWithTest, type Ending, runChild, startChild } from './children.ts'
import { checkFlushed, traceNode, withoutTracerOutput } from './durability/command-trace.ts'
import { keepingRecords } from './retention.ts'
import { until } from './waiting.ts'
import { Wire } from './wire.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { nodeFlags } from '../../lib/node/start/process/garbage-collection.ts'

/** The built program. */
export const program = resolve('dist/bin/samsa.js')

export interface NodeOptions {
  /** Defaults to a new temporary folder. */
  readonly dataDir?: string
  /** Defaults to a free port. */
  readonly port?: number
  /** Kafka's configuration keys. */
  readonly set?: Readonly<Record<string, string | number | boolean>>
  /** Arguments to Node.js itself, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** An alternative executable that accepts the same arguments. */
  readonly program?: string
}

/** A node that has started and accepts requests. */
export interface NodeProcess {
  readonly port: number
  /** host:port */
  readonly address: string
  readonly pid: number
  readonly dataDir: string
  /** Time from the start of the process to its first response. */
  readonly startMs: number
  readonly child: Child
  /** Sends SIGKILL, and resolves when the process has exited. */
  kill(): Promise<void>
  /** Sends SIGTERM, and resolves with the exit status. */
  stop(): Promise<Ending>
  /** Starts the node again with the same port and data directory. */
  restart(options?: Pick<NodeOptions, 'set' | 'nodeArgs' | 'env'>): Promise<NodeProcess>
}

/**
 * Creates a temporary folder. The caller must remove it, with `t.teardown(() => removeFolder(folder))`. Any process
 * whose command line contains the folder is killed when the test process exits.
 */
export async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'samsa-test-'))
  endWithTest(folder)
  return folder
}

/** Removes a folder recursively. */
export function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true, maxRetries: 5 })
}

/** Returns whether a node responds to requests on the port. The port opens before the node is ready. */
async function answers(port: number): Promise<boolean> {
  let wire: Wire | undefined
  try {
    wire = await Wire.open(port)
    await wire.request(apiVersions, 0, {})
    return true
  } catch {
    return false
  } finally {
    wire?.close()
  }
}

/** Arguments of `samsa node start`. */
export function nodeArguments(dataDir: string, port: number, set: NodeOptions['set'] = {}): string[] {
  const settings = Object.entries(set).flatMap(([key, value]) => ['--set', `${key}=${String(value)}`])
  return ['node', 'start', '--data', dataDir, '--port', String(port), ...settings]
}

/** Starts a node and waits until it responds. If the node exits first, throws an error with its output. */
export async function startNodeProcess(options: NodeOptions = {}): Promise<NodeProcess> {
  const dataDir = options.dataDir ?? (await temporaryFolder())
  const port = options.port ?? (await freePort())
  const args = [
    ...nodeFlags,
    ...(options.nodeArgs ?? []),
    options.program ?? program,
    ...nodeArguments(dataDir, port, keepingRecords(options.set)),
  ]
  const begun = performance.now()
  const child = await startChild(process.execPath, args, { env: { ...process.env, NO_COLOR: '1', ...options.env } })
  await until(`the node answers on port ${port}\n${child.stderr()}`, async () => {
    const ending = child.ending()
    if (ending !== undefined)
      throw new Error(`the node ended (${ending.signal ?? ending.code}):\n${child.stdout()}${child.stderr()}`)
    return answers(port)
  })
  const startMs = performance.now() - begun
  const end = async (signal: NodeJS.Signals): Promise<Ending> => {
    child.process.kill(signal)
    return child.ended
  }
  return {
    port,
    address: `127.0.0.1:${port}`,
    pid: child.pid,
    dataDir,
    startMs,
    child,
    kill: async () => void (await end('SIGKILL')),
    stop: () => end('SIGTERM'),
    restart: (changes) => startNodeProcess({ ...options, ...changes, dataDir, port }),
  }
}

/** Runs a command of the built program to completion, and checks that it has flushed its files. */
export async function samsa(
  args: readonly string[],
  options: { readonly input?: string; readonly cwd?: string; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<Ending & { readonly stdout: string; readonly stderr: string }> {
  const { env, ...rest } = options
  const trace = traceNode([program, ...args])
  const result = await runChild(...trace.command, { ...rest, env: { ...process.env, NO_COLOR: '1', ...env } })
  checkFlushed(trace, args, result.code, options.cwd)
  return { ...result, stderr: withoutTracerOutput(result.stderr) }
}

/** Stops the cluster that `samsa up` has started in the subfolder `c`, and removes the folder. */
export async function removeClusterFolder(folder: string): Promise<void> {
  await samsa(['down', '--wipe', '--grace', '1', '--dir', join(folder, 'c')])
  await removeFolder(folder)
}
