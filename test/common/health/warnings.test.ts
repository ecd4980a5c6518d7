/** Tests the warnings of the health model. */
import t from 'tap'
import type { WarningFacts } from '../../../lib/common/health/warning.ts'
import { healthWarnings } from '../../../lib/common/health/warnings.ts'

const minutes = 60_000
/** Creates the brokers 1, 2 and so on, with one letter for each rack. A dash stands for no rack. */
const inRacks = (racks: string) =>
  [...racks].map((rack, index) => ({
    id: index + 1,
    rack: rack === '-' ? null : rack,
    fenced: false,
    isCordoned: false,
  }))
const partition = (replicas: number[], leader = replicas[0], topic = 'orders', minInsyncReplicas = 2) => ({
  ...{ topic, replicas, leader, minInsyncReplicas },
})

function warnings(facts: Partial<WarningFacts>): string[] {
  const none = { brokers: inRacks('---'), voters: [], partitions: [], inMaintenance: [], disks: [], absences: [] }
  return healthWarnings({ ...none, losses: [], revivals: new Map(), ...facts }).flatMap(({ message, command }) => [
    message,
    command,
  ])
}

t.test('warns about partitions that the loss of a rack would stop, with the cheapest remedy', async (t) => {
  const brokers = inRacks('abca')
  const lost = 'would have fewer than "min.insync.replicas" replicas after the loss of rack'
  t.strictSame(warnings({ brokers, partitions: [partition([1, 2, 3]), partition([1, 4, 2], 1, 'logs', 1)] }), [])
  t.strictSame(warnings({ brokers, partitions: [partition([1, 2, 3]), partition([2, 1, 4])] }), [
    `1 partition of "orders" ${lost} "a".`,
    'samsa cluster rebalance',
  ])
  t.strictSame(warnings({ brokers, partitions: [partition([2]), partition([3, 1], 3, 'logs')] }), [
    `2 partitions of "logs" and "orders" ${lost} "b" or "c".`,
    'samsa reassign execute --topics logs,orders --replication-factor 3 --wait',
  ])
  t.strictSame(warnings({ brokers: inRacks('aab'), partitions: [partition([1, 2, 3])] }), [
    `1 partition of "orders" ${lost} "a". Start brokers in another rack first.`,
    'samsa cluster rebalance',
  ])
  for (const racks of ['aaa', '---'])
    t.strictSame(warnings({ brokers: inRacks(racks), voters: [1, 2, 3], partitions: [partition([1, 2, 3])] }), [])
})

t.test('warns about a quorum that the loss of a rack would stop', async (t) => {
  const brokers = inRacks('aabbc')
  t.strictSame(warnings({ brokers, voters: [1, 2, 3, 4, 5] }), [])
  t.strictSame(warnings({ brokers, voters: [11, 12, 13] }), [], 'the racks of dedicated controllers are unknown')
  t.strictSame(warnings({ brokers, voters: [1, 2, 5] }), [
    'The loss of rack "a" would stop the metadata quorum, because the quorum has no majority without nodes 1 and 2. Start controllers in other racks and make them voters, until the voters are spread over at least three racks.',
    'samsa quorum add-voter ID',
  ])
})

t.test('warns about leaders that are far out of balance, unless a broker cannot lead', async (t) => {
  const even = Array.from({ length: 60 }, (_, n) => partition([0, 1, 2].map((index) => 1 + ((n + index) % 3))))
  const failedOver = even.map((one) => (one.leader === 3 ? { ...one, leader: 1 } : one))
  const message = 'Node 1 leads 40 partitions, although an equal share is 20.'
  t.strictSame(warnings({ partitions: even }), [])
  t.strictSame(warnings({ partitions: failedOver }), [message, 'samsa leader elect'])
  t.strictSame(warnings({ partitions: failedOver.slice(0, 12) }), [], 'a few partitions do not matter')
  const reordered = failedOver.map(({ leader }) => partition([leader]))
  t.strictSame(warnings({ partitions: reordered }), [message, 'samsa cluster rebalance'])
  const withThird = (state: object) =>
    inRacks('---').map((broker) => (broker.id === 3 ? { ...broker, ...state } : broker))
  for (const state of [{ fenced: true }, { isCordoned: true }])
    t.strictSame(warnings({ partitions: failedOver, brokers: withThird(state) }), [])
  t.strictSame(warnings({ partitions: failedOver, inMaintenance: [3] }), [
    'Node 3 is in maintenance mode, so the other nodes lead its partitions.',
    'samsa cluster maintenance disable 3',
  ])
})

t.test('warns about a node that any observer has missed for long', async (t) => {
  const absences = [
    { nodeId: 3, absentMs: 125 * minutes },
    { nodeId: 3, absentMs: minutes },
    { nodeId: 2, absentMs: 14 * minutes },
  ]
  t.strictSame(warnings({ absences, partitions: [partition([1, 3]), partition([1, 2])] }), [
    'Node 3 has been down for at least 2 h 5 min, and 1 partition lacks its replica. Start it, or remove it if it will not return.',
    'samsa cluster decommission 3',
  ])
})

t.test('warns about a disk that will be full within a day, and names the topics', async (t) => {
  const topics = [
    { name: 'clicks', growthBytes: 4e9 },
    { name: 'orders', growthBytes: 1e9 },
  ]
  const disk = { nodeId: 2, freeBytes: 65e9, observedMs: 30 * minutes, growthBytes: 5e9, topics }
  t.strictSame(warnings({ disks: [disk] }), [
    'The disk of node 2 will be full in about 6 h 30 min: 65.0 GB is free, and its replicas grow by 10.0 GB an hour, mostly from "clicks" (8.0 GB) and "orders" (2.0 GB). Add disk space or nodes, or limit the retention.',
    'samsa config set topic clicks retention.bytes=SIZE',
  ])
  for (const change of [{ freeBytes: 241e9 }, { freeBytes: -1 }, { observedMs: minutes }, { growthBytes: -1 }])
    t.strictSame(warnings({ disks: [{ ...disk, ...change }] }), [])
})

t.test('a possible loss is reported once, with its partitions, its time and the config that prevents it', async (t) => {
  const none = { lossCount: 0, lossAgeMs: 0, lossPartitions: [] }
  const loss = { lossCount: 3, lossAgeMs: 2000, lossPartitions: [{ topic: 'orders', partition: 1 }] }
  t.strictSame(warnings({ losses: [none] }), [])
  t.strictSame(warnings({ losses: [none, { ...loss, lossCount: 1 }, loss] }), [
    '3 partitions may have lost acknowledged records: orders/1 and 2 more. No replica was known to be complete at an election less than a minute ago. To survive a power loss, set log.flush.before.ack=true on all brokers.',
    'samsa explain orders/1',
  ])
})
