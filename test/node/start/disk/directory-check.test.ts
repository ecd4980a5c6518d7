/** Tests that a restored directory remembers from which metadata offset a removal may delete its logs. */
import t from 'tap'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { DirectoryCheck } from '../../../../lib/node/start/disk/directory-check.ts'
import { emptyHistory } from '../../../../lib/node/start/disk/history-rules.ts'
import { brokerOver, TestQuorum } from '../../broker/fixture.ts'
import { HeldLogs } from '../../broker/held-logs.ts'

/** Registers a broker whose previous registration in the metadata has `previousEpoch`. */
function register(history, previousEpoch: number, brokerEpoch: number) {
  let saved
  const store = { saveHistory: async (next) => void (saved = next) }
  const check = new DirectoryCheck({ identity: { nodeId: 1 } }, { store }, history)
  const brokers = new Map([[1, { brokerEpoch: previousEpoch, incarnationId: 'previous' }]])
  check.registered(brokerEpoch, { ...emptyImage, brokers })
  return { saved, removalsTrustedFrom: check.removalsTrustedFrom }
}

t.test('a restored directory saves the offset of its registration', async (t) => {
  const history = { ...emptyHistory, brokerEpoch: 10 }
  t.equal(register(history, 10, 30).removalsTrustedFrom, 0, 'a restart is not a restore')
  const restored = register(history, 20, 30)
  t.strictSame(restored, { saved: { ...history, brokerEpoch: 30, restoredAt: 30 }, removalsTrustedFrom: 30 })
  t.equal(register(restored.saved, 30, 40).removalsTrustedFrom, 30, 'a restart keeps the offset')
  const forked = { ...history, fork: { rejoinedAt: 5 } }
  t.equal(register(forked, 10, 30).removalsTrustedFrom, 5, 'the offset of version 0.3.0 still applies')
  t.equal(register(forked, 20, 30).removalsTrustedFrom, 30, 'a later restore takes precedence')
})

t.test('a broker keeps a log that was removed before the restore', async (t) => {
  const stray = { topicId: 'stray', partition: 0 }
  const quorum = new TestQuorum()
  quorum.history = async function* (from) {
    if (from <= 30) yield { offset: 30, records: [{ type: 'removeTopic', topicId: stray.topicId }] }
  }
  const logsAfterStart = async (removalsTrustedFrom: number) => {
    const logs = new HeldLogs()
    await logs.open(stray)
    await (await brokerOver(logs, quorum, { removalsTrustedFrom })).broker.close()
    return logs.partitions()
  }
  t.strictSame(await logsAfterStart(31), [stray])
  t.strictSame(await logsAfterStart(30), [])
})
