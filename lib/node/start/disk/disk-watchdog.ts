/** Starts the watchdog for a stalled disk, once the clients of this broker have a broker with another disk to go to. */
import { fileSystemIdOf, startWatchdog } from '../../../platform/watchdog/watchdog.ts'
import type { BrokerContext } from '../context.ts'

/** The watchdog of a broker, which may not be running yet. */
export interface DiskWatchdog {
  readonly fileSystemId: string
  /** Reports the file system of a peer. Earlier releases and other systems do not name theirs. */
  peerUses(fileSystemId: string | undefined): void
}

/** Returns undefined if this node cannot have a watchdog. */
export async function prepareDiskWatchdog(context: BrokerContext): Promise<DiskWatchdog | undefined> {
  const { config, settings, storage = 'disk', ownsProcess = false } = context
  const fileSystemId = ownsProcess && storage === 'disk' ? await fileSystemIdOf(settings.dataDir) : undefined
  if (fileSystemId === undefined) return undefined
  const isEnabled = config['samsa.disk.watchdog.enable']
  let isDecided = isEnabled !== null
  if (isEnabled === true) start(context)
  return {
    fileSystemId,
    peerUses(other) {
      if (isDecided || other === fileSystemId) return
      isDecided = true
      start(context)
    },
  }
}

function start({ config, listeners, logger, shutdown }: BrokerContext): void {
  if (shutdown.hasBegun) return
  // After this time, the controller has fenced the broker, so its clients find new leaders.
  const stallMs = config['broker.session.timeout.ms']
  const onError = (error: unknown): void =>
    logger.warn({ err: error }, 'the disk watchdog has failed: clients may wait for their timeouts if the disk stalls')
  const onResumed = (): void => {
    logger.warn({ stallMs }, 'the disk blocked the event loop, so all clients were disconnected')
    listeners.disconnectAll()
  }
  try {
    const options = { backlog: config['socket.listen.backlog.size'], stallMs }
    shutdown.push(startWatchdog(options, { onResumed, onError }))
    logger.info({ stallMs }, 'the disk watchdog has started')
  } catch (error) {
    onError(error)
  }
}
