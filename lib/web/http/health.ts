/**
 * Health checks. `/health` is the liveness probe: restart the process if it fails. `/ready` is the readiness probe: it
 * fails while the node cannot serve clients, for example while it is starting, is fenced, or has a full disk.
 * `/safe-to-stop` and `/in-sync` are the checks before and after the restart of a node.
 */
import { Hono } from 'hono'
import type { LocalNode } from './types.ts'

/** Creates the health routes. `unreadyReason` resolves with undefined if the server is ready. */
export function healthRoutes(unreadyReason: () => Promise<string | undefined>, node: LocalNode | undefined): Hono {
  const routes = new Hono()
  routes.get('/health', (context) => context.json({ status: 'ok' }))
  routes.get('/ready', async (context) => {
    const reason = await unreadyReason()
    return reason === undefined ? context.json({ status: 'ok' }) : context.json({ status: 'not ready', reason }, 503)
  })
  if (node === undefined) return routes
  routes.get('/in-sync', async (context) => {
    const reason = await node.outOfSyncReason()
    return reason === undefined ? context.json({ status: 'ok' }) : context.json({ status: 'not in sync', reason }, 503)
  })
  const stopVerdict = batched(() => node.stopVerdict())
  routes.get('/safe-to-stop', async (context) => {
    const { reasons, warnings } = await stopVerdict()
    return reasons.length === 0
      ? context.json({ status: 'ok', warnings })
      : context.json({ status: 'not safe', reason: reasons.join(' '), warnings }, 503)
  })
  return routes
}

/**
 * Runs one check at a time, so that unauthenticated requests cannot flood the cluster. Callers that arrive during a
 * check share the next one, because the running check may have missed a failure that they already know about.
 */
export function batched<T>(check: () => Promise<T>): () => Promise<T> {
  let previous: Promise<unknown> = Promise.resolve()
  let next: Promise<T> | undefined
  return () => {
    next ??= previous.then(() => {
      next = undefined
      return check()
    })
    previous = next.catch(() => undefined)
    return next
  }
}
