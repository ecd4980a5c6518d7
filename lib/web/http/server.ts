/**
 * The HTTP server of a node or of `samsa http`. A separate module owns the listening socket, so that a node loads this
 * module only when the first connection arrives.
 */
import type { Socket } from 'node:net'
import type { Context, Hono } from 'hono'
import { Api } from './api.ts'
import { createApp } from './guard.ts'
import { batched, healthRoutes } from './health.ts'
import { Kafka } from './kafka.ts'
import { pageRoutes } from './page-files.ts'
import { type AppBindings, AppServer } from './app-server.ts'
import type { HttpOptions, HttpDeps, Site } from './types.ts'
import { Sessions } from './sessions.ts'
import { standaloneMemory } from './budget.ts'

/** The HTTP server. The caller must close it. */
export class HttpServer {
  readonly #server: AppServer
  /** For each cluster, the single shared API, or one API per user if authentication is enabled. */
  readonly #apis: (Api | Sessions)[] = []

  /** Serves each cluster under its path, and the first cluster also at the root. */
  constructor(
    options: HttpOptions,
    deps: HttpDeps,
    limits?: ConstructorParameters<typeof AppServer>[3],
    others: readonly Site[] = [],
  ) {
    const memory = deps.memory ?? standaloneMemory(deps.clock)
    const root = this.#appOf(options, { ...deps, memory })
    const apps = new Map([[options.console?.current.path, root]])
    for (const site of others)
      apps.set(site.options.console?.current.path, this.#appOf(site.options, { ...site.deps, memory }))
    const withoutRoutes = createApp(options, deps.logger)
    const fetch: Hono['fetch'] = (request, env) => {
      const [, origin, prefix, rest] = /^(\w+:\/\/[^/]+)(\/clusters\/[^/?]+)\/?(.*)$/.exec(request.url) ?? []
      if (prefix === undefined) return root.fetch(request, env)
      // The routes read the body from the connection in `env`.
      const inner = new Request(`${origin}/${rest}`, { method: request.method, headers: [...request.headers] })
      return apps.get(prefix)?.fetch(inner, env) ?? withoutRoutes.fetch(request, env)
    }
    this.#server = new AppServer(options.console === undefined ? root : { fetch }, { ...deps, memory }, true, limits)
  }

  #appOf(options: HttpOptions, deps: HttpDeps): Hono {
    const token = deps.random.uuid()
    const { logIn, node } = options
    const apis = logIn === undefined ? new Api(options, deps, token) : new Sessions(options, deps, logIn, token)
    const apiFor = async (context: Context): Promise<Hono> => {
      const routes = apis instanceof Api ? apis.app : await apis.appFor(context)
      const { admit } = context.env as AppBindings
      admit()
      return routes
    }
    const unreachableReason =
      apis instanceof Api ? () => apis.kafka.unreachableReason() : batched(() => probeWithoutCredentials(options, deps))
    // `samsa http` has no node, so it is ready when a broker responds.
    const unreadyReason = async (): Promise<string | undefined> =>
      node === undefined ? unreachableReason() : node.unreadyReason()
    this.#apis.push(apis)
    const app = createApp(options, deps.logger)
    // The web UI's files and the health checks are public. All other routes may require authentication.
    if (options.isRegistryOnly !== true) app.route('/', pageRoutes(options))
    app.route('/', healthRoutes(unreadyReason, node))
    app.all('*', async (context) => (await apiFor(context)).fetch(context.req.raw, context.env))
    return app
  }

  accept(socket: Socket, admitted: () => void): void {
    this.#server.accept(socket, admitted)
  }

  /** Ends streams and closes all connections. */
  close(): void {
    for (const apis of this.#apis) apis.close()
    this.#server.close()
  }
}

/**
 * Returns why no broker responds to ApiVersions, which needs no authentication, or undefined if one does. The
 * connection is not reused, because brokers time out unauthenticated connections and log a warning.
 */
function probeWithoutCredentials(options: HttpOptions, deps: HttpDeps): Promise<string | undefined> {
  const kafka = new Kafka(options, { ...deps, login: undefined })
  return kafka.unreachableReason().finally(() => kafka.close())
}
