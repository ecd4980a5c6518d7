/** The size of a node's thread pool, which runs all asynchronous disk calls. */

/**
 * The journal, the segment files, the drain and LevelDB can all wait for fsyncs at the same time. They would occupy the
 * four default threads, and appends and reads would queue behind them.
 */
export const threadPoolSettings = { UV_THREADPOOL_SIZE: '8' }

/** Sets the size, unless the user has set it. It has no effect after the first asynchronous disk call. */
export function sizeThreadPool(): void {
  process.env['UV_THREADPOOL_SIZE'] ??= threadPoolSettings.UV_THREADPOOL_SIZE
}
