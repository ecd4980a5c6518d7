/** `samsa node start`: runs a node in this process. */
import type { NodeStartFlags } from './flags.ts'
import type { AppliedEnvironment } from './environment.ts'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fstatSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, resolve } from 'node:path'
import { messageOf } from '../../../common/errors.ts'
import { decodeTextFile } from '../../../common/text-file.ts'
import type { ConfigEntry, ParsedConfig } from '../../../config/parse.ts'
import { tuneGarbageCollection } from '../../../node/start/process/garbage-collection.ts'
import { LogFile } from '../../../node/start/process/log-file.ts'
import { sizeThreadPool } from '../../../node/start/process/thread-pool.ts'
import type { ChaosNews, CommandOutcome } from '../../../web/http/types.ts'
import type { RunningNode } from '../../../node/start/types.ts'
import { withClientPort } from '../../local-cluster/client-port.ts'
import { dataPath, logPath, maxLogBytes, olderLogPath } from '../../local-cluster/cluster-files.ts'
import { exit, Failure, failureOfLines, usageFailure } from '../../common/failure.ts'
import { readBytes } from '../../common/input.ts'
import { wasDeleted } from '../../local-cluster/orphans.ts'
import { parseInitialVoters } from '../../local-cluster/node-config.ts'
import { watchGate } from '../../local-cluster/declaration-gate.ts'
import { markReady } from '../../local-cluster/ready-mark.ts'
import { hasProcessTable } from '../../../platform/process-table.ts'
import { onServiceTermination, reportAborts } from '../../../platform/signals.ts'
import type { LogLevel } from '../../../common/log-levels.ts'
import { openControlChannel } from '../../local-cluster/control-channel.ts'
import { directoryLoss, nextDirectoryCheck } from './directory-watch.ts'
import { dataDirOf } from '../../../config/resolve.ts'
import { reportReady } from '../../local-cluster/ready-pipe.ts'

interface StartFlags extends NodeStartFlags {
  /** Set by "samsa up", which starts the node in the cluster directory. The node writes its ready mark there. */
  readonly background?: true
}

type Entries = Map<string, ConfigEntry>

/** Runs a node until SIGINT, SIGTERM or SIGHUP. A second signal terminates the process immediately. */
export async function nodeStart(flags: StartFlags): Promise<void> {
  sizeThreadPool()
  const [{ resolveConfig, ConfigError }, { startNode }, { StartError }, { createLogger }] = await Promise.all([
    import('../../../config/resolve.ts'),
    import('../../../node/start/start.ts'),
    import('../../../common/start-error.ts'),
    import('../../../node/start/process/logger.ts'),
  ])
  const initialVoters = flags.initialVoters === undefined ? undefined : parseInitialVoters(flags.initialVoters)
  const stop = new AbortController()
  // The node's timers do not keep the process alive, but it must not exit while it waits for a disk.
  const alive = setInterval(() => undefined, 60_000)
  let environment: AppliedEnvironment | undefined
  let logFile: LogFile | undefined
  process.on('exit', () => logFile?.flushBeforeExit())
  try {
    const { entries, encoding } = await readConfigFile(flags.config)
    environment = await environmentOf(flags, entries)
    const config = resolveConfig(...configSources(flags, environment?.entries ?? entries))
    const level = config['samsa.log.level'] as LogLevel
    logFile = logFileOf(flags, config['node.id'])
    const logger = await createLogger(
      process.stdout.isTTY ? { level, pretty: true } : { level, pretty: false, destination: logFile ?? process.stdout },
    )
    if (encoding !== 'utf-8') logger.info({ file: flags.config, encoding }, 'config file is not in UTF-8')
    environment?.report(logger)
    const { cause: stopSignal } = await listenForStop(flags)
    // The node can also be stopped while it waits for its cluster.
    void stopSignal.then(() => stop.abort())
    const node = await startNode({
      config,
      logger,
      stop: stop.signal,
      onFailure: (error) => exitAfterFailure(error, logFile),
      ownsProcess: true,
      ...(initialVoters === undefined ? {} : { initialVoters }),
      ...(flags.background === true ? { runChaos, chaosNews, awaitsDeclaredTopics: watchGate('.') } : {}),
    })
    // Unlike `node.dataDir`, this path is relative for a background node, whose cluster directory may be renamed.
    void directoryLoss(dataDirOf(config)).then((error) => exitAfterFailure(error, logFile))
    if (flags.background === true) {
      await recordReady(node)
      reportReady()
      void exitWhenDirectoryIsDeleted(node.nodeId)
    }
    // bin/runtime/cached-start.ts saves the code cache after this event.
    ;(process as NodeJS.EventEmitter).emit('samsa:started')
    tuneGarbageCollection(node.budget.totalBytes)
    const signal = await stopSignal
    logger.info({ nodeId: node.nodeId, signal }, 'stopping')
    await node.stop()
    logger.info({ nodeId: node.nodeId }, 'stopped')
    return
  } catch (error) {
    if (error instanceof ConfigError) {
      const lines = error.problems.map((problem) => `  ${environment?.explain(problem) ?? problem}`)
      throw usageFailure(`invalid configuration:\n${lines.join('\n')}`)
    }
    if (error instanceof StartError) {
      if (stop.signal.aborted) return
      throw failureOfLines(exit.failed, error)
    }
    throw error
  } finally {
    clearInterval(alive)
    await logFile?.flush()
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

/** Returns the log if stdout is a file. Only the file that "samsa up" has opened is rotated. */
function logFileOf({ background }: StartFlags, nodeId: number): LogFile | undefined {
  const { fd } = process.stdout
  if (background !== true) return fstatSync(fd).isFile() ? new LogFile(fd) : undefined
  // The paths are relative, because the cluster directory may be renamed.
  const [path, olderPath] = [basename(logPath('.', nodeId)), basename(olderLogPath('.', nodeId))]
  return new LogFile(fd, { path, olderPath, maxBytes: maxLogBytes })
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
async function exitWhenDirectoryIsDeleted(nodeId: number): Promise<void> {
  for (let checks = 0; checks < 2; checks = (await wasDeleted('.', nodeId)) ? checks + 1 : 0) await nextDirectoryCheck()
  process.exit(exit.failed)
}

/** Exits without a graceful shutdown, because only a restart can recover the node. */
function exitAfterFailure(error: Error, logFile: LogFile | undefined): void {
  logFile?.flushBeforeExit()
  process.stderr.write(`samsa: the node failed: ${error.message}\n`)
  process.exit(exit.failed)
}

/** Returns the entries and the encoding of the config file, if there is one. */
async function readConfigFile(path: string | undefined): Promise<{ entries: Entries; encoding: string }> {
  if (path === undefined) return { entries: new Map(), encoding: 'utf-8' }
  const { text, encoding } = decodeTextFile(await readBytes(path))
  const { entries, problems } = await parseConfigFile(basename(path), text)
  if (problems.length > 0)
    throw usageFailure(`invalid config file ${path}:\n${problems.map((problem) => `  ${problem}`).join('\n')}`)
  return { entries: new Map(entries), encoding }
}

/**
 * Handles the environment variables of Kafka's container images. A background node ignores them, because it only
 * inherits them from the shell that ran "samsa up".
 */
async function environmentOf(flags: StartFlags, file: Entries): Promise<AppliedEnvironment | undefined> {
  if (flags.kafkaEnv === true) return (await import('./environment.ts')).applyEnvironment(file)
  if (flags.background === true || !Object.keys(process.env).some((name) => name.startsWith('KAFKA_'))) return undefined
  return (await import('./environment.ts')).ignoreEnvironment(file)
}

/** Returns the number at the end of the host name. The pods of a StatefulSet are named NAME-0, NAME-1 and so on. */
function hostOrdinal(): number {
  const ordinal = /^[^.]*?(\d{1,9})(?:\.|$)/.exec(hostname())?.[1]
  if (ordinal === undefined)
    throw usageFailure(`--node-id-from-hostname needs a host name that ends in a number, but it is "${hostname()}"`)
  return Number(ordinal)
}

/** Returns the config sources in order of increasing precedence. */
function configSources(flags: StartFlags, file: Entries): readonly Entries[] {
  const options: Entries = new Map()
  // A background node finds its data in its working directory, even after the folder was renamed.
  const backgroundData =
    flags.background === true ? basename(dataPath('.', Number(file.get('node.id')?.value))) : undefined
  const data = backgroundData ?? (flags.data === undefined ? undefined : resolve(flags.data))
  if (data !== undefined) {
    // Remove log.dirs, which would override log.dir. It cannot hold the path itself, because a path may contain a
    // comma.
    file.delete('log.dirs')
    options.set('log.dir', { value: data, where: '--data' })
  }
  if (flags.port !== undefined) for (const [key, entry] of withClientPort(file, flags.port)) options.set(key, entry)
  if (flags.nodeIdFromHostname !== undefined) {
    const offset = flags.nodeIdFromHostname === true ? 0 : flags.nodeIdFromHostname
    options.set('node.id', { value: String(hostOrdinal() + offset), where: '--node-id-from-hostname' })
  }
  const set: Entries = new Map((flags.set ?? []).map(([key, value]) => [key, { value, where: '--set' }]))
  return [file, options, set]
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
  // A chaos run reads the log to tell a crash from a deliberate kill.
  reportAborts()
  const nodeId = Number(/(\d+)\.properties$/.exec(config)?.[1])
  await openControlChannel(nodeId, () => stop('control channel')).catch((error: unknown) => {
    // On systems with a process table, commands can find and stop the node without a control channel.
    if (hasProcessTable()) return
    throw new Failure(exit.failed, `cannot open the control channel: ${messageOf(error)}.`, { cause: error })
  })
  return { cause }
}
