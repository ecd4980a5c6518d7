/** The controller replaces a slow or cut-off leader only with a replica whose links are proven. */
import t from 'tap'
import { maintenanceConfig } from '../../../lib/common/maintenance.ts'
import { demotedBrokers, isCutOff } from '../../../lib/node/controller/bad-links.ts'
import { Cluster, noChange } from './cluster.ts'

/** Creates a partition that broker 1 leads. Each broker considers all others good, apart from `slow` and `own`. */
function clusterWith({ slow = {}, own = {}, silent = [], minIsr = 2, recovered = {} }): Cluster {
  const ids = [1, 2, 3]
  const cluster = new Cluster(
    ids.map((id) => ({ id })),
    { 'min.insync.replicas': String(minIsr) },
  )
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: ids }] }])
  for (const id of ids.filter((id) => !silent.includes(id))) {
    const slowPeers = slow[id] ?? []
    const goodPeers = ids.filter((other) => other !== id && !slowPeers.includes(other))
    cluster.verdicts.set(id, { own: own[id] ?? 'good', slowPeers, goodPeers, recovered: recovered[id] ?? [] })
  }
  return cluster
}

function replace(cluster: Cluster): string {
  cluster.do({ kind: 'replaceSlowLeader', brokerId: 1 })
  return cluster.partition('a')
}

const unchanged = '1 1,2,3/1,2,3'

t.test('the verdicts decide whether the leader hands over, and whether it stays in the ISR', async (t) => {
  const cases = [
    ['cut off from both followers', { slow: { 1: [2, 3] } }, '2 2,3/1,2,3'],
    ['slow itself', { own: { 1: 'slow' } }, '2 2,3/1,2,3'],
    ['one bad link, and all replicas are required', { slow: { 1: [2] }, minIsr: 3 }, '3 1,2,3/1,2,3'],
    ['one bad link', { slow: { 1: [2], 2: [1] } }, unchanged],
    ['slow itself, and all replicas are required', { own: { 1: 'slow' }, minIsr: 3 }, unchanged],
    ['one end of the successor’s link complains', { slow: { 1: [2, 3], 3: [2] } }, unchanged],
    ['another broker is slow too', { own: { 1: 'slow', 3: 'slow' } }, unchanged],
    ['a follower is undecided about itself', { own: { 1: 'slow', 3: 'undecided' } }, unchanged],
    ['only a probation is in the way', { slow: { 1: [2, 3], 3: [2] }, recovered: { 3: [2] } }, '2 2,3/1,2,3'],
    ['on probation itself', { own: { 1: 'slow' }, recovered: { 1: [1] } }, unchanged],
    ['a follower has sent no verdicts', { slow: { 1: [2, 3] }, silent: [3] }, unchanged],
  ] as const
  for (const [name, verdicts, expected] of cases) t.equal(replace(clusterWith(verdicts)), expected, name)
})

t.test('an eligible replica replaces a leader that has shrunk the ISR to itself', async (t) => {
  const cluster = clusterWith({ slow: { 1: [2, 3] } })
  const topicId = cluster.image.topicsByName.get('a')?.topicId
  cluster.replay([{ ...noChange, topicId, partition: 0, isr: [1], elr: [3] }])
  t.equal(replace(cluster), '3 3/1,2,3 elr 1', 'broker 2 left earlier, and may lack records')
})

t.test('leadership does not return to a broker that complains about an in-sync replica', async (t) => {
  const cluster = clusterWith({ slow: { 1: [2] }, minIsr: 3 })
  replace(cluster)
  const elect = () => {
    cluster.do({ kind: 'balanceLeaders' })
    cluster.do({ kind: 'electLeaders', election: 'preferred', partitions: null })
    return cluster.found('a').leader
  }
  t.equal(elect(), 3)
  cluster.verdicts.clear()
  t.equal(elect(), 1)
})

const cutLink = { slow: { 1: [2], 2: [1] } }

t.test('one end of each bad link is demoted', async (t) => {
  const cases = [
    ['the end that leads less', cutLink, 3, [], [2]],
    ['not the controller', cutLink, 2, [], [1]],
    ['the same end as before', cutLink, 3, [1], [1]],
    ['the end with several bad links', { slow: { 1: [2, 3], 2: [1], 3: [1] } }, 1, [2], [1]],
    ['a broker that may have stopped', { slow: { 1: [2] } }, 3, [], []],
    ['a slow broker', { ...cutLink, own: { 2: 'slow' } }, 3, [], []],
    ['a repaired link', { ...cutLink, recovered: { 1: [2], 2: [1] } }, 3, [2], []],
  ]
  for (const [name, settings, controller, previous, expected] of cases) {
    const { image, verdicts } = clusterWith(settings)
    t.strictSame(
      demotedBrokers(image, (id) => verdicts.get(id), controller, previous),
      expected,
      name,
    )
  }
  t.strictSame(clusterWith(cutLink).do({ kind: 'listFaults' }), { faults: [{ nodes: [1, 2] }] })
})

t.test('a demoted broker hands over to the best connected replica, and maintenance does not undo that', async (t) => {
  const cluster = clusterWith(cutLink)
  Object.assign(cluster.inputs, { demoted: [1] })
  t.equal(replace(cluster), '3 1,2,3/1,2,3')
  const changes = [{ name: maintenanceConfig, operation: 'set', value: '3' }]
  const resources = [{ resourceType: 'broker', resourceName: '', changes }]
  cluster.do({ kind: 'alterConfigs', resources, replace: false, validateOnly: false })
  t.equal(cluster.found('a').leader, 2)
})

t.test('a broker is cut off only in the view of a well-connected majority', async (t) => {
  const cases = [
    ['both peers complain', { slow: { 2: [1], 3: [1] } }, true],
    ['the broker is silent', { slow: { 2: [1], 3: [1] }, silent: [1] }, true],
    ['one bad link', { slow: { 1: [2], 2: [1] } }, false],
    ['all links are slow', { slow: { 2: [1, 3], 3: [1, 2] } }, false],
    ['only the broker complains', { own: { 1: 'slow' } }, false],
    ['a probation', { slow: { 2: [1], 3: [1] }, recovered: { 3: [1] } }, false],
  ] as const
  for (const [name, given, expected] of cases) {
    const { verdicts } = clusterWith(given)
    t.equal(
      isCutOff(1, [1, 2, 3], (id) => verdicts.get(id)),
      expected,
      name,
    )
  }
})
