/** A node that is stopped during startup releases all its resources, regardless of the startup phase. */
import t from 'tap'
import type { Logger } from '../../../lib/common/deps.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { startNode } from '../../../lib/node/start/start.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

t.test('a node can be stopped after each startup phase', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const config = configOf({ listeners: 'PLAINTEXT://127.0.0.1:0', 'log.dir': folder, 'samsa.disk.reserve.bytes': '0' })
  const problems: string[] = []
  for (const last of ['bindPorts', 'openStorage', 'joinQuorum', 'registerBroker', 'openPartitions', 'serveClients']) {
    const stop = new AbortController()
    const stopSoon = (): void => void setImmediate(() => stop.abort())
    const keep = (_: object, message: string): void => void problems.push(`${last}: ${message}`)
    const logger: Logger = {
      ...silentLogger,
      debug: (fields) => 'phase' in fields && fields.phase === last && stopSoon(),
      error: keep,
      fatal: keep,
      child: () => logger,
    }
    if (last === 'bindPorts') stopSoon()
    const onFailure = (error: Error): void => void problems.push(`${last}: ${error.message}`)
    // The directory lock has been released.
    await startNode({ config, logger, onFailure, stop: stop.signal }).then(
      (node) => node.stop(),
      (error: unknown) => assertMatch(t, error, { message: 'the node was stopped while it was starting.' }, last),
    )
  }
  t.strictSame(problems, [])
})
