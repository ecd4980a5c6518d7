/** Opens the control channel of node 7, and prints a line for every line that it reads. */
import { openControlChannel } from '../../../lib/tools/local-cluster/control-channel.ts'

await openControlChannel(7, () => setImmediate(() => process.exit(42)))
process.stdin.on('data', (line) => console.log(`echo ${String(line).trim()}`))
console.log('open')
