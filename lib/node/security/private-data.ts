/** Keeps other users of the machine from reading the data that a node protects from unauthorized clients. */
import { chmod, stat } from 'node:fs/promises'
import type { Logger } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { protocolNameOf } from '../../config/listener-configs.ts'
import { type BrokerConfig, dataDirOf, listenersOf } from '../../config/resolve.ts'

/** Restricts the data directory of a secured node. An existing one stays open to its group, such as a backup agent. */
export async function protectData(config: BrokerConfig, age: 'new' | 'existing', logger: Logger): Promise<void> {
  const isPlain = listenersOf(config).client.every(({ name }) => protocolNameOf(config, name) === 'PLAINTEXT')
  if (isPlain && (config['authorizer.class.name'] ?? '') === '') return
  const path = dataDirOf(config)
  const removed = age === 'new' ? 0o077 : 0o007
  try {
    const { mode } = await stat(path)
    if ((mode & 0o007) !== 0) await chmod(path, mode & 0o7777 & ~removed)
  } catch (error) {
    // A mounted volume often belongs to another user.
    logger.warn({ path, reason: messageOf(error) }, 'other users of this machine can read the data directory')
  }
}
