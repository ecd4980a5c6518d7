/**
 * Prolongs the moment of a node's exit in which the process table no longer identifies it, but its parent has not yet
 * received its exit code. On a busy machine, the kernel can take that long to release a process.
 */
process.on('exit', () => {
  process.title = 'exiting'
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000)
})
