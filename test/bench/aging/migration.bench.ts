/**
 * Fills 90% of a disk with a release that writes store format 3, rolls that node forward and back, and then migrates it
 * under load and with kills. Fails unless all records stay the same. Requires Linux and root.
 *
 *   node dist-test/bench/aging/migration.bench.js FOLDER_OF_THE_RELEASE [MEGABYTES]
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Producer } from '../../../lib/client/index.ts'
import { errorCode } from '../../../lib/common/errors.ts'
import { nextOffset } from '../../../lib/common/record-batch.ts'
import { describeStore } from '../../../lib/protocol/schemas/10009-describe-store.ts'
import { seeded } from '../../support/seed.ts'
import { endOffset, fetchOnce, type ResponseError } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { batchOf, Probe } from './probe.ts'

const [release = '', megabytes = '5000'] = process.argv.slice(2)
const [earlier, current] = [release, '.'].map((folder) => ({ program: resolve(folder, 'bin/samsa.cjs') }))
const topics = { bulk: 4, wide: 200, transfers: 1 }
const random = seeded(1)

function usedShare({ node }: Probe): number {
  const { bavail, blocks } = statfsSync(node.dataDir)
  return 1 - bavail / blocks
}

async function digest(probe: Probe): Promise<string> {
  const hash = createHash('sha1')
  for (const [topic, partitions] of Object.entries(topics)) {
    for (let partition = 0; partition < partitions; partition++) {
      const end = await endOffset(probe.wire, topic, partition)
      for (let offset = 0; offset < end;) {
        const { batches } = await fetchOnce(probe.wire, topic, partition, offset)
        for (const batch of batches) hash.update(batch)
        offset = nextOffset(batches.at(-1) as Buffer)
      }
    }
  }
  // Compaction continues, so only the latest value of each key must stay the same.
  const lines = (await probe.command('consume', 'table', '--exit-at-end', '--json')).trim().split('\n')
  const latest = new Map(lines.map((line) => JSON.parse(line)).map(({ key, value }) => [key, value]))
  return `${latest.size} keys, ${hash.update([...latest].map(String).sort().join()).digest('hex')}`
}

/** Writes an idempotent batch, and retries like a client while the node does not lead the partition. */
async function writeOnce(probe: Probe, baseSequence: number): Promise<void> {
  const load = [batchOf(8000, undefined, { producerId: 1e6, producerEpoch: 0, baseSequence })]
  await until('the batch is written', () =>
    probe
      .write(1, () => ({ load }))
      .then(
        () => true,
        (error: ResponseError) => (error.code === errorCode('NOT_LEADER_OR_FOLLOWER') ? false : Promise.reject(error)),
      ),
  )
}

async function migrate(probe: Probe): Promise<string> {
  const begun = performance.now()
  await probe.command('cluster', 'finalize-upgrade')
  let [kills, written, fullest] = [0, 0, 0]
  // Kills follow the node's CPU time, so that a busy machine makes the same progress between them.
  for (let killAt = probe.cpuMs + 2000; ;) {
    await Promise.all([sleep(10), writeOnce(probe, written++)])
    fullest = Math.max(fullest, usedShare(probe))
    const { format, unmigratedBytes } = await probe.wire.request(describeStore, 0, {})
    if (format === 4 && unmigratedBytes === 0) break
    if (probe.cpuMs < killAt) continue
    console.error(`  ${(unmigratedBytes / 1e6).toFixed(0)} MB are left at kill ${++kills}`)
    await probe.restart('kill')
    killAt = probe.cpuMs + 1000 + random.below(6000)
  }
  assert.equal(await endOffset(probe.wire, 'load', 0), written)
  const seconds = ((performance.now() - begun) / 1000).toFixed(0)
  return `Migrated in ${seconds} s with ${kills} kills. The disk was at most ${(100 * fullest).toFixed(0)}% full.`
}

const options = {
  ...earlier,
  diskMegabytes: Math.round(Number(megabytes) / 0.9),
  set: { 'log.cleaner.backoff.ms': 1000, 'transaction.max.timeout.ms': 7_200_000 },
}
await Probe.with(options, async (probe) => {
  await probe.create({ ...topics, load: 1 })
  await probe.create({ table: 1 }, { 'cleanup.policy': 'compact', 'segment.bytes': '1048576' })
  const producer = new Producer({
    bootstrapServers: probe.node.address,
    transactionalId: 'open',
    transactionTimeoutMs: 7_200_000,
  })
  await producer.initTransactions()
  await producer.transaction(async (transaction) => {
    await transaction.send('transfers', [{ value: 'sent before the upgrade' }])
    const [bulk, wide] = [
      [4, 100_000],
      [200, 500],
    ].map(([length, bytes]) => Array.from({ length }, () => batchOf(random.bytes(bytes))))
    const row = () => [batchOf(Buffer.from(random.bytes(1000).toString('hex')), `key-${random.below(2000)}`)]
    const fill = async (share: number) => {
      while (usedShare(probe) < share) await probe.write(20, () => ({ bulk, wide, table: row() }))
    }
    await fill(0.88)
    await probe.restart('kill', current)
    await fill(0.9)
    const expected = await digest(probe)
    await probe.restart('kill', earlier)
    assert.equal(await digest(probe), expected, 'the records differ after the rollback')
    await probe.restart('stop', current)
    console.log(await migrate(probe))
    assert.equal(await digest(probe), expected, 'the records differ after the migration')
    assert.equal(await probe.command('consume', 'transfers', '--exit-at-end'), '')
    console.log(`The digests are equal: ${expected}.`)
  })
  await producer.close()
  const committed = await probe.command('consume', 'transfers', '--max', '1')
  assert.equal(committed, 'sent before the upgrade\n')
  console.log('The transaction stayed open, and was committed afterwards.')
})
