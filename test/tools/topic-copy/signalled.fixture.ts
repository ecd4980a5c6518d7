/**
 * Loaded with `--import` into a command. The command sends itself a signal just before a chosen request, so that a test
 * interrupts it at the same point on any machine.
 */
import { writeSync } from 'node:fs'
import { Socket } from 'node:net'

const { signal, api, count = Infinity, tickMs = 0 } = JSON.parse(process.env['SIGNAL_AT'])
const { write } = Socket.prototype
let requests = 0

Socket.prototype.write = function (chunk, ...rest) {
  const isRequest = this.remotePort !== undefined && chunk.length >= 6
  if (isRequest && (api === undefined || chunk.readInt16BE(4) === api) && ++requests === count) {
    writeSync(2, `${signal}\n`)
    process.kill(process.pid, signal)
  }
  return write.call(this, chunk, ...rest)
}

// Each reading of the clock advances it, so that even a small copy needs several transactions.
const now = performance.now.bind(performance)
let skippedMs = 0
performance.now = () => now() + (skippedMs += tickMs)
