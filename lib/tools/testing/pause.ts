/** Simulates SIGSTOP for an in-process node, while the test process keeps running. */
import { Later } from '../../io/later.ts'
import type { ApiHandler } from '../../node/server/handler.ts'

/** One pause of a node, which lasts until it is resumed. */
export class Pause {
  readonly ended: Promise<void>
  end!: () => void

  constructor() {
    this.ended = new Promise((resolve) => (this.end = resolve))
  }
}

/** Wraps an API handler so that requests and responses are held while the node is paused. */
export function withPauses(api: ApiHandler, paused: () => Promise<void> | undefined): ApiHandler {
  const afterPause = (response: unknown): unknown => paused()?.then(() => response) ?? response
  return {
    ...api,
    handle: (request, context) => {
      const handle = (): unknown => api.handle(request, context)
      const response = paused()?.then(handle) ?? handle()
      const isPending = response instanceof Promise || response instanceof Later
      return isPending ? response.then((resolved: unknown) => afterPause(resolved)) : response
    },
  }
}
