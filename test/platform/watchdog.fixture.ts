/**
 * Echoes on a plaintext port and a TLS port. The command "block" reads from a FIFO, which
 * blocks as a stalled disk does, "pause" stops the process inside a call, and "compute" stays busy inside a call.
 */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import tls from 'node:tls'
import { blockingCall } from '../../lib/platform/watchdog/blocking-calls.ts'
import { startWatchdog } from '../../lib/platform/watchdog/watchdog.ts'

const [fifo, keystore] = process.argv.slice(2)
const stallMs = 200
const pem = readFileSync(keystore)
const echo = (socket) => socket.on('error', () => undefined).pipe(socket)
const ports = await Promise.all(
  [createServer(echo), tls.createServer({ key: pem, cert: pem }, echo)].map(
    (server) => new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(server.address().port))),
  ),
)
startWatchdog(
  { backlog: 511, stallMs },
  { onResumed: () => console.log('resumed'), onError: (error) => console.log(error) },
)
console.log(JSON.stringify(ports))

const commands = {
  block: () => readFileSync(fifo),
  pause: () => process.kill(process.pid, 'SIGSTOP'),
  compute() {
    for (const end = Date.now() + 4 * stallMs; Date.now() < end;);
  },
}
for await (const command of createInterface(process.stdin)) {
  blockingCall(commands[command])
  setImmediate(() => console.log(`${command} ended`))
}
process.exit()
