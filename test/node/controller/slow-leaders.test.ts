/** The controller replaces a slow or cut-off leader only with a replica whose links are proven. */
import t from 'tap'
import { Cluster, noChange } from './cluster.ts'

/** Creates a partition that broker 1 leads. Each broker considers all others good, apart from `slow` and `own`. */
function clusterWith({ slow = {}, own = {}, silent = [], minIsr = 2 }): Cluster {
  const ids = [1, 2, 3]
  const cluster = new Cluster(
    ids.map((id) => ({ id })),
    { 'min.insync.replicas': String(minIsr) },
  )
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: ids }] }])
  for (const id of ids.filter((id) => !silent.includes(id))) {
    const slowPeers = slow[id] ?? []
    const goodPeers = ids.filter((other) => other !== id && !slowPeers.includes(other))
    cluster.verdicts.set(id, { own: own[id] ?? 'good', slowPeers, goodPeers })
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
