/** `samsa http`: runs a node's HTTP server as a standalone process for any Kafka cluster. */
import type { HttpFlags } from './flags.ts'
import { clientDeps } from '../../../client/api/open-cluster.ts'
import { formatAddress } from '../../../common/address.ts'
import { HttpListener } from '../../../web/http/listener.ts'
import { HttpServer } from '../../../web/http/server.ts'
import { createLogger } from '../../../node/start/process/logger.ts'
import { listenFailure } from '../../common/failure.ts'
import { clusterLogin } from './authentication.ts'
import { interruption } from '../shared/interruption.ts'
import { print, printJson } from '../shared/output.ts'
import { bootstrapOf, parseAddresses } from '../shared/with-cluster.ts'

/** Serves until SIGINT or SIGTERM. */
export async function http(flags: HttpFlags): Promise<void> {
  const { addresses, credentials } = await bootstrapOf(flags)
  const bootstrap = parseAddresses(addresses)
  const logger = await createLogger({ level: 'warn', pretty: false, destination: process.stderr })
  // Credentials are used only if the command line names them, because without --login every HTTP client acts with them.
  const client = (flags.commandConfig ?? flags.profile) === undefined ? clientDeps() : credentials()
  const options = {
    bootstrap: () => bootstrap,
    allowedHosts: [...(flags.allowHost ?? []), flags.host],
    allowedOrigins: flags.allowOrigin ?? [],
    connectUrl: flags.connectUrl,
    node: undefined,
    ...(flags.login === true ? { logIn: clusterLogin(bootstrap, client) } : {}),
  }
  const deps = { ...client, logger }
  const listener = new HttpListener(async () => new HttpServer(options, deps), logger)
  const { host } = flags
  const port = await listener.bind({ host, port: flags.port }).catch((error: unknown) => {
    throw listenFailure({ host, port: flags.port }, error)
  })
  const url = `http://${formatAddress({ host, port })}`
  if (flags.json === true) printJson({ url, bootstrap: addresses })
  else print(`Web UI: ${url}`)
  await interruption()
  listener.stop()
}
