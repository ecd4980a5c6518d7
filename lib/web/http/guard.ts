/**
 * Host and origin checks for all HTTP requests. They prevent other websites from reaching the cluster through a user's
 * browser, either with a cross-site request or with a host name that resolves to this machine (DNS rebinding).
 */
import { isIP } from 'node:net'
import { Hono, type MiddlewareHandler } from 'hono'
import type { Logger } from '../../common/deps.ts'
import { failureOf, HttpFailure, unknownFailure } from './failure.ts'
import { isRegistryRequest, registryFailure } from './registry/requests.ts'
import type { HttpOptions } from './types.ts'

/** The request headers that the checks use. */
export interface Caller {
  readonly host: string | undefined
  readonly origin: string | undefined
  /** Sec-Fetch-Site and Sec-Fetch-Mode, which browsers send only to HTTPS origins and to localhost. */
  readonly site: string | undefined
  readonly mode: string | undefined
}

/**
 * Returns the reason to reject a request, or undefined. `isTrustedOrigin` accepts origins such as other nodes' web UIs.
 */
export function rejectionReason(
  { host, origin, site, mode }: Caller,
  allowedHosts: readonly string[],
  isTrustedOrigin: (origin: string) => boolean,
): string | undefined {
  const name = hostName(`http://${host ?? ''}`)
  if (name === undefined || !isAllowed(name, allowedHosts))
    return `Host name "${name ?? host ?? ''}" is not allowed. Add it to samsa.http.allowed.hosts to use this address.`
  if (origin !== undefined)
    return isOwn(origin, host ?? '', allowedHosts) || isTrustedOrigin(origin)
      ? undefined
      : `Requests from origin ${origin} are not allowed. Add the origin to samsa.http.allowed.origins only if you trust it with all of your permissions.`
  // Other sites may link to the web UI, but may not load its URLs as images or scripts.
  return site === 'cross-site' && mode !== 'navigate' ? 'Requests from other sites are not allowed.' : undefined
}

/**
 * Returns whether an origin is this server: the same address, or an allowed host name without a port, since a reverse
 * proxy may rewrite the Host header. Other ports of that host name are not trusted, because they may belong to anyone.
 */
function isOwn(origin: string, host: string, allowedHosts: readonly string[]): boolean {
  if (origin === `http://${host}` || origin === `https://${host}`) return true
  const name = /:\d+$/.test(origin) ? undefined : hostName(origin)
  return name !== undefined && isListed(name, allowedHosts)
}

function hostName(url: string): string | undefined {
  try {
    return new URL(url).hostname.replace(/^\[|\]$/g, '')
  } catch {
    return undefined
  }
}

/** IP addresses and localhost are always allowed, because DNS rebinding needs a name that the attacker controls. */
function isAllowed(name: string, allowedHosts: readonly string[]): boolean {
  return isIP(name) !== 0 || name === 'localhost' || name.endsWith('.localhost') || isListed(name, allowedHosts)
}

function isListed(name: string, allowedHosts: readonly string[]): boolean {
  return allowedHosts.some((entry) => {
    const allowed = entry.toLowerCase()
    return allowed.startsWith('.') ? name.endsWith(allowed) : name === allowed
  })
}

/**
 * Creates middleware that applies the checks and sets the security headers of all responses. `isTrustedOrigin` selects
 * the origins that may make cross-origin requests.
 */
export function guarded(
  allowedHosts: readonly string[],
  isTrustedOrigin: (origin: string) => boolean,
): MiddlewareHandler {
  return async (context, next) => {
    const { req } = context
    const origin = req.header('origin')
    const caller = {
      host: req.header('host'),
      origin,
      site: req.header('sec-fetch-site'),
      mode: req.header('sec-fetch-mode'),
    }
    // Prevent browsers from interpreting user data as HTML or script.
    context.header('X-Content-Type-Options', 'nosniff')
    context.header('Content-Security-Policy', "default-src 'none'; frame-ancestors 'none'")
    context.header('Cache-Control', 'no-store')
    const reason = rejectionReason(caller, allowedHosts, isTrustedOrigin)
    if (reason !== undefined) throw new HttpFailure(403, 'FORBIDDEN', reason)
    if (origin !== undefined && isTrustedOrigin(origin)) {
      context.header('Access-Control-Allow-Origin', origin)
      context.header('Vary', 'Origin')
      if (req.method === 'OPTIONS') {
        context.header('Access-Control-Allow-Methods', 'GET, POST, PUT, PATCH, DELETE')
        context.header('Access-Control-Allow-Headers', 'Authorization, Content-Type, Last-Event-ID, Samsa-Token')
        return context.body(null, 204)
      }
    }
    return next()
  }
}

/** Creates an app without routes that applies the host and origin checks and reports errors as JSON. */
export function createApp(options: HttpOptions, logger: Logger): Hono {
  const app = new Hono()
  app.use(guarded(options.allowedHosts, (origin) => isNodePage(options, origin) || isAllowedOrigin(options, origin)))
  app.onError((thrown, context) => {
    const failure = failureOf(thrown)
    if (failure === undefined) logger.error({ err: thrown, path: context.req.path }, 'HTTP request failed')
    const { status, error, message } = failure ?? unknownFailure
    if (status === 401) context.header('WWW-Authenticate', 'Basic realm="Samsa", charset="UTF-8"')
    if (isRegistryRequest(options, context)) return registryFailure(context, status, message)
    return context.json({ error, message }, status)
  })
  app.notFound((context) =>
    context.json({ error: 'NOT_FOUND', message: `There is no route ${context.req.method} ${context.req.path}.` }, 404),
  )
  return app
}

/**
 * Returns whether an origin is the web UI of a node in this cluster. The UI fails over to other nodes when its own
 * dies.
 */
function isNodePage({ node }: HttpOptions, origin: string): boolean {
  const normalized = origin.replace('//localhost:', '//127.0.0.1:')
  return [...(node?.pages().values() ?? [])].includes(normalized)
}

/** Browsers send origins in lowercase and without a trailing slash, so the configured origins are normalized. */
function isAllowedOrigin({ allowedOrigins = [] }: HttpOptions, origin: string): boolean {
  return allowedOrigins.some((entry) => entry.toLowerCase().replace(/\/$/, '') === origin)
}
