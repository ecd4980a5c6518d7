/** `samsa node start`: runs a node in this process. */
import type { NodeStartFlags } from './flags.ts'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { basename, resolve } from 'node:path'
import { messageOf } from '../../../common/errors.ts'
import { decodeTextFile } from '../../../common/text-file.ts'
import type { ConfigEntry, ParsedConfig } from '../../../config/parse.ts'
import { collectWhenQuiet, limitHeapGrowth } from '../../../node/start/process/garbage-collection.ts'
import { LogFile } from '../../../node/start/process/log-file.ts'
import type { ChaosNews, CommandOutcome } from '../../../node/http/types.ts'
import type { RunningNode } from '../../../node/start/types.ts'
import { withClientPort } from '../../local-cluster/client-port.ts'
import { dataPath, logPath, maxLogBytes, olderLogPath } from '../../local-cluster/cluster-files.ts'
import { exit, Failure, failureOfLines, usageFailure } from '../../common/failure.ts'
import { readBytes } from '../../common/input.ts'
import { wasDeleted } from '../../local-cluster/orphans.ts'
import { parseInitialVoters } from '../../local-cluster/node-config.ts'
import { markReady } from '../../local-cluster/ready-mark.ts'
import { hasProcessTable } from '../../../platform/process-table.ts'
import { onServiceTermination } from '../../../platform/signals.ts'
import { openControlChannel } from '../../local-cluster/control-channel.ts'

interface StartFlags extends NodeStartFlags {
  /** Set by "samsa up", which starts the node in the cluster directory. The node writes its ready mark there. */
  readonly background?: true
}

/** How often a background node checks whether its cluster directory has been deleted. */
const folderCheckMs = 1000

type Entries = Map<string, ConfigEntry>

/** Runs a node until SIGINT, SIGTERM or SIGHUP. A second signal terminates the process immediately. */
export async function nodeStart(flags: StartFlags): Promise<void> {
  const [{ resolveConfig, ConfigError }, { startNode }, { StartError }, { createLogger }] = await Promise.all([
    import('../../../config/resolve.ts'),
    import('../../../node/start/start.ts'),
    import('../../../node/start/types.ts'),
    import('../../../node/start/process/logger.ts'),
  ])
  const initialVoters = flags.initialVoters === undefined ? undefined : parseInitialVoters(flags.initialVoters)
  const stop = new AbortController()
  // The node's timers do not keep the process alive, but it must not exit while it waits for a disk.
  const alive = setInterval(() => undefined, 60_000)
  try {
    const { sources, encoding } = await configSources(flags)
    const config = resolveConfig(...sources)
    const given = config['samsa.log.level']
    const level = given === 'trace' ? 'debug' : (given as 'info')
    const destination = flags.background === true ? backgroundLog(config['node.id']) : process.stdout
    const logger = await createLogger(
      process.stdout.isTTY ? { level, pretty: true } : { level, pretty: false, destination },
    )
    if (encoding !== 'utf-8') logger.info({ file: flags.config, encoding }, 'config file is not in UTF-8')
    const { cause: stopSignal } = await listenForStop(flags)
    // The node can also be stopped while it waits for its cluster.
    void stopSignal.then(() => stop.abort())
    const node = await startNode({
      config,
      logger,
      stop: stop.signal,
      onFailure: exitAfterFailure,
      ...(initialVoters === undefined ? {} : { initialVoters }),
      ...(flags.background === true ? { runChaos, chaosNews } : {}),
    })
    if (flags.background === true) {
      await recordReady(node)
      exitWhenDirectoryIsDeleted(node.nodeId)
    }
    limitHeapGrowth()
    collectWhenQuiet()
    const signal = await stopSignal
    logger.info({ nodeId: node.nodeId, signal }, 'stopping')
    await node.stop()
    logger.info({ nodeId: node.nodeId }, 'stopped')
    return
  } catch (error) {
    if (error instanceof ConfigError)
      throw usageFailure(`invalid configuration:\n${error.problems.map((problem) => `  ${problem}`).join('\n')}`)
    if (error instanceof StartError) {
      if (stop.signal.aborted) return
      throw failureOfLines(exit.failed, error)
    }
    throw error
  } finally {
    clearInterval(alive)
  }
}

/** Runs `samsa chaos` on this node's cluster. The child is detached, because it may kill this node. */
async function runChaos(words: readonly string[]): Promise<CommandOutcome> {
  const program = process.argv[1] ?? ''
  const child = spawn(process.execPath, [program, 'chaos', ...words, '--dir', process.cwd()], {
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()))
  const [exitCode] = (await once(child, 'close')) as [number | null]
  return { exitCode: exitCode ?? exit.failed, output: output.trim() }
}

async function chaosNews(): Promise<ChaosNews | undefined> {
  return (await import('../chaos/run-news.ts')).readNews(process.cwd())
}

/** The log file that "samsa up" has opened as stdout, with rotation. */
function backgroundLog(nodeId: number): LogFile {
  // The paths are relative, because the cluster directory may be renamed.
  const [path, olderPath] = [basename(logPath('.', nodeId)), basename(olderLogPath('.', nodeId))]
  return new LogFile({ fd: process.stdout.fd, path, olderPath, maxBytes: maxLogBytes })
}

/**
 * Writes the ready mark. If that fails, the node stops, because after data loss it would be mistaken for a new node.
 */
async function recordReady(node: RunningNode): Promise<void> {
  try {
    await markReady('.', node.nodeId)
  } catch (error) {
    await node.stop()
    throw new Failure(exit.failed, `node ${node.nodeId} cannot record that it is ready: ${messageOf(error)}`, {
      advice: 'Check the permissions and free space of the cluster directory.',
      cause: error,
    })
  }
}

/** Exits after "rm -rf .samsa", because the node's data is gone and no command could find the node. */
function exitWhenDirectoryIsDeleted(nodeId: number): void {
  let wasGone = false
  setInterval(() => {
    void wasDeleted('.', nodeId).then((isGone) => {
      if (isGone && wasGone) process.exit(exit.failed)
      wasGone = isGone
    })
  }, folderCheckMs).unref()
}

/** Exits without a graceful shutdown, because only a restart can recover the node. */
function exitAfterFailure(error: Error): void {
  process.stderr.write(`samsa: the node failed: ${error.message}\n`)
  process.exit(exit.failed)
}

/** Returns the config sources in order of increasing precedence, and the encoding of the config file. */
async function configSources(
  flags: StartFlags,
): Promise<{ readonly sources: readonly Entries[]; readonly encoding: string }> {
  let file: Entries = new Map()
  let encoding = 'utf-8'
  if (flags.config !== undefined) {
    const decoded = decodeTextFile(await readBytes(flags.config))
    encoding = decoded.encoding
    const parsed = await parseConfigFile(basename(flags.config), decoded.text)
    if (parsed.problems.length > 0)
      throw usageFailure(
        `invalid config file ${flags.config}:\n${parsed.problems.map((problem) => `  ${problem}`).join('\n')}`,
      )
    file = new Map(parsed.entries)
  }
  const options: Entries = new Map()
  // A background node finds its data in its working directory, even after the folder was renamed.
  const backgroundData =
    flags.background === true ? basename(dataPath('.', Number(file.get('node.id')?.value))) : undefined
  const data = backgroundData ?? (flags.data === undefined ? undefined : resolve(flags.data))
  if (data !== undefined) {
    // log.dirs would override log.dir, and split the path at a comma.
    file.delete('log.dirs')
    options.set('log.dir', { value: data, where: '--data' })
  }
  if (flags.port !== undefined) for (const [key, entry] of withClientPort(file, flags.port)) options.set(key, entry)
  const set: Entries = new Map((flags.set ?? []).map(([key, value]) => [key, { value, where: '--set' }]))
  return { sources: [file, options, set], encoding }
}

/** Parses .yaml and .yml files as YAML, all others as properties. */
async function parseConfigFile(name: string, text: string): Promise<ParsedConfig> {
  if (/\.ya?ml$/i.test(name)) return (await import('../../../config/parse-yaml.ts')).parseYaml(name, text)
  return (await import('../../../config/parse.ts')).parseProperties(name, text)
}

/**
 * Resolves with the cause of the first request to stop: a signal, or the control channel that a background node opens.
 * A second signal exits the process.
 */
async function listenForStop({ background, config = '' }: StartFlags): Promise<{ readonly cause: Promise<string> }> {
  let stop: (cause: string) => void = () => undefined
  const cause = new Promise<string>((resolveCause) => (stop = resolveCause))
  let seen = false
  onServiceTermination((name) => {
    if (seen) process.exit(name === 'SIGINT' ? exit.interrupted : exit.failed)
    seen = true
    stop(name)
  })
  if (background !== true) return { cause }
  const nodeId = Number(/(\d+)\.properties$/.exec(config)?.[1])
  await openControlChannel(nodeId, () => stop('control channel')).catch((error: unknown) => {
    // With a process table, commands can find and stop the node without its channel.
    if (hasProcessTable()) return
    throw new Failure(exit.failed, `cannot open the control channel: ${messageOf(error)}.`, { cause: error })
  })
  return { cause }
}
