/** `samsa connect run`: a worker with its REST API. */
import type { ConnectRunFlags } from './flags.ts'
import { hostname } from 'node:os'
import { parseBootstrap } from '../../../client/bootstrap.ts'
import { Cluster } from '../../../client/cluster.ts'
import { formatAddress } from '../../../common/address.ts'
import { connectApp } from '../../connect/rest.ts'
import { settingValues } from '../../connect/settings.ts'
import { ConfigError } from '../../connect/types.ts'
import { Worker, workerSettings } from '../../connect/worker.ts'
import { AppServer } from '../../../web/http/app-server.ts'
import { HttpListener } from '../../../web/http/listener.ts'
import { createLogger } from '../../../node/start/process/logger.ts'
import { keepProcessAlive, systemClock } from '../../../common/system-deps.ts'
import { bootstrapOf, withCluster, withLikelyCause } from '../shared/with-cluster.ts'
import { exit, listenFailure, systemCode, usageFailure } from '../../common/failure.ts'
import { interruption } from '../shared/interruption.ts'
import { print, printJson, say } from '../shared/output.ts'
import { startupFailure } from '../shared/startup-failure.ts'
import { type NamedConfig, readConnectorFile, valid } from './config-files.ts'
import { withCheckedTarget } from '../target/checks.ts'

const defaultPort = 8083
/**
 * The task shutdown timeout, as in Kafka Connect. Work that is still blocked after the timeout is redone after a
 * restart.
 */
const closeMs = 5000

/** Runs until SIGINT or SIGTERM. */
export async function connectRun(files: readonly string[], given: ConnectRunFlags): Promise<number> {
  const all = await Promise.all(files.map(readConnectorFile))
  const connectors = all.filter(({ config }) => config['connector.class'] !== undefined)
  const [workerFile, second] = all.filter(({ config }) => config['connector.class'] === undefined)
  if (second !== undefined)
    throw usageFailure(
      `neither ${workerFile?.path} nor ${second.path} has a connector.class, but only one file can be the worker config.`,
    )
  return withCheckedTarget(withWorkerFile(given, workerFile), 'changes', (flags) =>
    runWorker(connectors, workerFile?.config ?? {}, flags),
  )
}

async function runWorker(
  connectors: readonly NamedConfig[],
  config: NamedConfig['config'],
  flags: ConnectRunFlags,
): Promise<number> {
  const settings = valid(() => settingValues(workerSettings, new Map(Object.entries(config))))
  // Fail early, with a helpful message, if the cluster is unreachable.
  await withCluster(flags, () => Promise.resolve())
  const { addresses, credentials } = await bootstrapOf(flags)
  const bootstrap = parseBootstrap(addresses)
  if (typeof bootstrap === 'string') throw usageFailure(bootstrap)
  const clientDeps = await credentials()
  const logger = await createLogger({ level: 'info', pretty: process.stderr.isTTY, destination: process.stderr })

  const allowedHosts = [...(flags.allowHost ?? []), flags.host]
  // Requests wait until the worker has loaded its state.
  const listener = new HttpListener(
    () => started.then(() => new AppServer(connectApp(worker, allowedHosts, logger), { clock: systemClock })),
    logger,
  )
  const port = await bind(listener, flags)
  const address = port === undefined ? undefined : formatAddress({ host: flags.host, port })
  const isConverter = ([key]: readonly [string, string]): boolean => /^(key|value|header)\.converter/.test(key)
  const defaults = Object.fromEntries(Object.entries(config).filter(isConverter))
  const worker = new Worker(
    { settings, defaults, workerId: address ?? `${hostname()}:${process.pid}`, environment: process.env },
    { connect: () => new Cluster({ bootstrap, clientId: 'samsa-connect' }, clientDeps), logger, clock: systemClock },
  )
  const started = worker.start()
  const allowExit = keepProcessAlive()
  const interrupted = interruption()
  void interrupted.then(() => setTimeout(() => process.exit(exit.ok), closeMs).unref())
  try {
    await started
    for (const { name, config: connectorConfig } of connectors) await worker.put(name, connectorConfig)
    if (address !== undefined && flags.json === true) printJson({ url: `http://${address}`, bootstrap: addresses })
    else if (address !== undefined) print(`REST API: http://${address}`)
    await Promise.race([interrupted, worker.ended()])
  } catch (error) {
    if (error instanceof ConfigError) throw usageFailure(error.message)
    throw await withLikelyCause(startupFailure(error, `connect ${connectors[0]?.path ?? 'NAME'}`), flags)
  } finally {
    listener.stop()
    await worker.close()
    allowExit()
  }
  return exit.ok
}

/** Takes the bootstrap servers and security settings from the worker config, unless flags specify them. */
function withWorkerFile(flags: ConnectRunFlags, file: NamedConfig | undefined): ConnectRunFlags {
  if (flags.profile !== undefined) return flags
  const { 'bootstrap.servers': bootstrap, 'security.protocol': protocol } = file?.config ?? {}
  return {
    ...flags,
    ...(bootstrap !== undefined && flags.bootstrap === undefined && { bootstrap, addressFlag: file?.path }),
    ...(file !== undefined &&
      protocol !== undefined &&
      flags.commandConfig === undefined && { commandConfig: file.path }),
  }
}

/**
 * Binds the REST API. Without --port, only the first worker on a machine serves the API, and it does so for all
 * connectors.
 */
async function bind(listener: HttpListener, { host, port }: ConnectRunFlags): Promise<number | undefined> {
  const listenPort = port ?? defaultPort
  try {
    return await listener.bind({ host, port: listenPort })
  } catch (error) {
    if (port === undefined && systemCode(error) === 'EADDRINUSE') {
      say(`Port ${listenPort} is in use, so this worker has no REST API; use --port to choose another port.`)
      return undefined
    }
    throw listenFailure({ host, port: listenPort }, error)
  }
}
