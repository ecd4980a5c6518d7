/**
 * Runs `samsa node start --config FILE` on a simulated machine that can lose power. `losePower` determines what is left
 * of the data directory after a power loss.
 */
import { mkdir, readFile } from 'node:fs/promises'
import { parseProperties } from '../../lib/config/parse.ts'
import { dataDirOf, resolveConfig } from '../../lib/config/resolve.ts'
import { parseInitialVoters } from '../../lib/tools/local-cluster/node-config.ts'
import { createLogger } from '../../lib/node/start/process/logger.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import { startNode } from '../../lib/node/start/start.ts'
import { openStore } from '../../storage/open.ts'
import { bootFile, NotingDatabase, notingFolder } from '../support/power.ts'

const [, , , , , file = '', , voters] = process.argv
const config = resolveConfig(new Map(parseProperties(file, await readFile(file, 'utf8')).entries))
const dataDir = dataDirOf(config)
const logger = await createLogger({ level: 'info', pretty: false })
const alive = setInterval(() => undefined, 60_000)

function end(error: Error): never {
  process.stderr.write(`${error.stack ?? error.message}\n`)
  process.exit(1)
}

await mkdir(dataDir, { recursive: true })
const boot = await readFile(bootFile(dataDir), 'utf8').catch(() => 'the first boot')
try {
  const storage = await openStore({
    directory: dataDir,
    clock: systemClock,
    logger,
    onFailure: end,
    flushesBeforeAck: config['log.flush.before.ack'],
    bootId: () => Promise.resolve(boot),
    // Use small buffers, so that the test exercises LevelDB tables, checkpoints and new files.
    journalFileBytes: 256 << 10,
    index: { writeBufferBytes: 64 << 10 },
    checkpointBytes: 256 << 10,
    tailCacheBytes: 1 << 20,
    openIndex: async (open) => new NotingDatabase(await open(), dataDir),
    openJournal: (open) => notingFolder(open(), dataDir, 'journal'),
    openSegments: (open) => notingFolder(open(), dataDir, 'segments'),
    limits: { drainBytes: 512 << 10 },
  })
  const node = await startNode({
    config,
    logger,
    storage,
    onFailure: end,
    ...(voters === undefined ? {} : { initialVoters: parseInitialVoters(voters) }),
  })
  process.once('SIGTERM', () => void node.stop().then(() => clearInterval(alive), end))
} catch (error) {
  end(error as Error)
}
