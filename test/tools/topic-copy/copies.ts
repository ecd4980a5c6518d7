/** Runs `samsa topic copy` against a node, and reads its results. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { crc32 } from 'node:zlib'
import type { Test } from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin } from '../../../lib/client/index.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { partitionForKey } from '../../../lib/protocol/murmur2.ts'
import { startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { program, removeFolder, startNodeProcess } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import { logOf } from '../mirror/clusters.ts'

/** The partition of a key by each partitioner. */
export const place = {
  murmur2: partitionForKey,
  crc32: (key: Buffer, partitions: number) => crc32(key) % partitions,
}

/** The request before which a command signals itself. See signalled.fixture.ts. */
export interface SignalAt {
  readonly signal?: NodeJS.Signals
  readonly api?: number
  readonly count?: number
  readonly tickMs?: number
}

const resultOf = ({ code, stdout, stderr }) => ({ code, stderr, report: JSON.parse(stdout || '{}') })

/** Returns clients and commands for a cluster. The caller must call `close`. */
export function copiesOn(bootstrapServers: string) {
  const [client, admin] = [openCluster({ bootstrapServers }), new Admin({ bootstrapServers })]
  const words = (line: string) => [...line.split(' '), '-b', bootstrapServers, '--timeout', '3600']
  return {
    client,
    admin,
    bootstrapServers,
    run: (line: string, input = '') => runCommand(words(line), { input }),
    copy: async (line: string) => resultOf(await runCommand(words(`topic copy ${line} --json`))),
    /** Starts a copy in its own process. */
    async start(line: string, at: SignalAt) {
      const fixture = pathToFileURL(resolve('dist-test/tools/topic-copy/signalled.fixture.js')).href
      const args = ['--import', fixture, program, ...words(`topic copy ${line} --json`)]
      const child = await startChild(process.execPath, args, { env: { ...process.env, SIGNAL_AT: JSON.stringify(at) } })
      const ended = child.ended.then(({ code }) => resultOf({ code, stdout: child.stdout(), stderr: child.stderr() }))
      return {
        ended,
        signalled: () => until('the signal', () => child.stderr().includes(at.signal) || child.ending() !== undefined),
        /** Continues a stopped process. The signal is repeated, because the process may not have stopped yet. */
        resume: () => until('the end of the copy', () => !child.process.kill('SIGCONT')).then(() => ended),
      }
    },
    send: (topic: string, records) => new BatchingProducer(client).sendAll(topic, records),
    /** Returns the committed records of each partition. */
    async logs(topic: string) {
      const { partitions } = await admin.describeTopic(topic)
      return Promise.all(range(partitions.length).map(async (index) => (await logOf(client, topic, index)).records))
    },
    async ownConfigs(name: string) {
      const own = (await admin.describeConfigs({ type: 'topic', name })).filter(({ source }) => source === 'topic')
      return Object.fromEntries(own.map((entry) => [entry.name, entry.value]))
    },
    async close() {
      client.close()
      await admin.close()
    },
  }
}

/** Starts a node for the duration of a test. */
export async function startCopies(t: Test, set = {}) {
  const node = await startNodeProcess({ set: { 'group.initial.rebalance.delay.ms': 0, ...set } })
  const copies = copiesOn(node.address)
  t.teardown(async () => {
    await copies.close()
    await node.kill()
    await removeFolder(node.dataDir)
  })
  return copies
}
