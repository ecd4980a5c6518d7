/** Lets clients finish their work before the process exits. */

const exitCallbacks = new Set<() => void>()

function runExitCallbacks(): void {
  for (const callback of exitCallbacks) callback()
}

/**
 * Registers a callback that runs when the event loop becomes empty, but not on a signal or `process.exit`. Work that it
 * starts keeps the process alive as usual. Call the returned function to unregister it.
 */
export function beforeProcessEnds(callback: () => void): () => void {
  // Share one listener, because Node.js warns about more than ten.
  if (exitCallbacks.size === 0) process.on('beforeExit', runExitCallbacks)
  exitCallbacks.add(callback)
  return () => {
    exitCallbacks.delete(callback)
    if (exitCallbacks.size === 0) process.off('beforeExit', runExitCallbacks)
  }
}
