/** `samsa http`: runs a node's HTTP server as a standalone process for any Kafka cluster. */
import type { HttpFlags } from './flags.ts'
import { formatAddress } from '../../../common/address.ts'
import { HttpListener } from '../../../web/http/listener.ts'
import { HttpServer } from '../../../web/http/server.ts'
import { createLogger } from '../../../node/start/process/logger.ts'
import { listenFailure } from '../../common/failure.ts'
import { clusterLogin } from './authentication.ts'
import { interruption } from '../shared/interruption.ts'
import { print, printJson, say } from '../shared/output.ts'
import { bootstrapOf, parseAddresses } from '../shared/with-cluster.ts'
import type { ConsoleCluster, Site } from '../../../web/http/types.ts'
import { readProfiles, requireProfile } from '../profile/profiles-file.ts'
import { profileTarget, type Target } from '../target/resolve.ts'
import { sharedCredentials } from './shared-credentials.ts'
import { isLoopback } from '../../../config/listeners.ts'

/** Serves until SIGINT or SIGTERM. */
export async function http(flags: HttpFlags): Promise<void> {
  const selected = await bootstrapOf(flags)
  const further = [...new Set(flags.withProfile)].filter((name) => name !== selected.profile?.name)
  const others = further.map((name) => profileTarget(requireProfile(readProfiles(), name)))
  const logger = await createLogger({ level: 'warn', pretty: false, destination: process.stderr })
  const entryOf = (target: Target): ConsoleCluster => ({
    name: target.profile?.name ?? target.addresses,
    path: target.profile === undefined ? '' : `/clusters/${encodeURIComponent(target.profile.name)}`,
    readOnly: (flags.readOnly ?? (target === selected ? flags.isProtected : target.profile?.readOnly)) === true,
  })
  const clusters = [selected, ...others].map(entryOf)
  const siteOf = async (target: Target): Promise<Site> => {
    const bootstrap = parseAddresses(target.addresses)
    const client = await sharedCredentials(
      target,
      target === selected ? flags : { login: flags.login, profile: target.profile?.name },
    )
    const options = {
      bootstrap: () => bootstrap,
      allowedHosts: [...(flags.allowHost ?? []), flags.host],
      allowedOrigins: flags.allowOrigin ?? [],
      connectUrl: target === selected ? flags.connectUrl : undefined,
      node: undefined,
      console: { current: entryOf(target), clusters },
      ...(flags.login === true ? { logIn: clusterLogin(bootstrap, client) } : {}),
    }
    return { options, deps: { ...client, logger } }
  }
  const [{ options, deps }, ...sites] = await Promise.all([siteOf(selected), ...others.map(siteOf)])
  const listener = new HttpListener(async () => new HttpServer(options, deps, {}, sites), logger)
  const { host } = flags
  const port = await listener.bind({ host, port: flags.port }).catch((error: unknown) => {
    throw listenFailure({ host, port: flags.port }, error)
  })
  const url = `http://${formatAddress({ host, port })}`
  if (flags.json === true) printJson({ url, bootstrap: selected.addresses, clusters })
  else {
    print(`Web UI: ${url}`)
    const names = clusters.map(({ name, readOnly }) => (readOnly ? `${name} (read-only)` : name))
    say(`Serving ${names.join(', ')} until Ctrl-C.`)
  }
  const warning = sharingWarning(flags, url)
  if (warning !== undefined) say(warning)
  await interruption()
  listener.stop()
}

/** Returns a warning if other machines can use the credentials that the flags name. */
export function sharingWarning(flags: HttpFlags, url: string): string | undefined {
  const hasCredentials = (flags.profile ?? flags.commandConfig ?? flags.withProfile?.[0]) !== undefined
  if (flags.login === true || isLoopback(flags) || !hasCredentials) return undefined
  return `samsa: warning: every client that can reach ${url} acts with your credentials. Add --login to prevent that.`
}
