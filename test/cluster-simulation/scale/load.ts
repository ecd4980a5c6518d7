/** Loads the rack-loss scenario. Unlike the other simulations, it keeps all of Samsa's default timeouts and sizes. */
import { loadSimulated } from '../bundle.ts'
import type { loseRack } from './rack-loss.ts'

const handleFrame = '  #handle(bytes: Buffer): void {\n'

export async function loadRackLoss(): Promise<typeof loseRack> {
  const counter = {
    file: 'lib/node/rpc/peer-connection.ts',
    find: handleFrame,
    replace: `${handleFrame}globalThis.countPeerMessage()\n`,
  }
  return (await loadSimulated<{ readonly loseRack: typeof loseRack }>('scale/rack-loss.ts', 'scale', [counter]))
    .loseRack
}
