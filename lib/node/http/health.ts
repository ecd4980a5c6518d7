/**
 * Health checks. `/health` is the liveness probe: restart the process if it fails. `/ready` is the readiness probe: it
 * fails while the node cannot serve clients, for example while it is starting, is fenced, or has a full disk.
 */
import { Hono } from 'hono'

/** Creates the health routes. `unreadyReason` resolves with undefined if the server is ready. */
export function healthRoutes(unreadyReason: () => Promise<string | undefined>): Hono {
  const routes = new Hono()
  routes.get('/health', (context) => context.json({ status: 'ok' }))
  routes.get('/ready', async (context) => {
    const reason = await unreadyReason()
    return reason === undefined ? context.json({ status: 'ok' }) : context.json({ status: 'not ready', reason }, 503)
  })
  return routes
}
