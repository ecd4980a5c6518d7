/** Serves the web UI's static files, which the build compiles from lib/web/page and places next to this module. */
import { readFile } from 'node:fs/promises'
import { Hono } from 'hono'
import type { AppBindings } from './app-server.ts'
import { isRegistryRequest } from './registry/requests.ts'
import type { HttpOptions } from './types.ts'

const folder = new URL('../page/', import.meta.url)

const files = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/page.js', 'page.js', 'text/javascript; charset=utf-8'],
  ['/page.css', 'page.css', 'text/css; charset=utf-8'],
] as const

/**
 * The Content-Security-Policy of the web UI. Only its own script may run, whatever records contain. It may connect to
 * the other nodes of the cluster, so that it can fail over when its own node dies.
 */
const policy = (pages: Iterable<string>): string =>
  [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    'img-src data:',
    `connect-src ${["'self'", 'http://127.0.0.1:*', 'http://localhost:*', ...pages].join(' ')}`,
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ')

/** Creates the routes for the static files. They contain no secrets, so they need no authentication. */
export function pageRoutes(options: HttpOptions): Hono {
  const { node } = options
  const routes = new Hono()
  for (const [path, file, type] of files)
    routes.get(path, async (context, next) => {
      // Schema registry clients request `/` to test their connection.
      if (isRegistryRequest(options, context)) return next()
      context.header('Content-Security-Policy', policy(node?.pages().values() ?? []))
      const content = await readFile(new URL(file, folder))
      if (path !== '/' || options.console === undefined) return context.body(content, 200, { 'Content-Type': type })
      const body = `<body data-console="${encodeURIComponent(JSON.stringify(options.console))}">`
      // The files have relative URLs, and a browser resolves them against the parent of a path without a final slash.
      const { incoming } = context.env as AppBindings
      const [, parent] = /^\/clusters\/([\w.%-]+)(?:\?|$)/.exec(incoming.url ?? '') ?? []
      const page = content.toString().replaceAll('"page.', parent === undefined ? '"page.' : `"${parent}/page.`)
      return context.body(page.replace('<body>', body), 200, { 'Content-Type': type })
    })
  return routes
}
