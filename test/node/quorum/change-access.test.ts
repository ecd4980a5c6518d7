/** The active controller authorizes a change again. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { configOf } from '../../../lib/config/resolve.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { ActiveController } from '../../../lib/node/quorum/active-controller.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { Cluster, CountingRandom } from '../controller/cluster.ts'
import { FakeReplica, recordingLogger } from './fake-replica.ts'

const resource = { resourceType: 'cluster', resourceName: 'kafka-cluster', patternType: 'literal' }
const acl = { ...resource, principal: 'User:bob', host: '*', operation: 'alter', permission: 'allow' }
const permissions = [{ operation: 'alter', type: 'cluster', name: 'kafka-cluster' }]
const access = { principal: 'User:bob', host: '10.0.0.1', permissions, allowsWithoutAcls: false, isStoredUser: false }

t.test('a change needs its permission, unless it repeats a change that has taken effect', async (t) => {
  const [clock, peerView] = [new SimulatedClock(), new PeerView(2000)]
  const replica = new FakeReplica({}, new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }]).image)
  replica.commitsAtOnce = true
  // The first ACL of a cluster needs all nodes to be connected.
  for (const nodeId of [2, 3])
    peerView.connected({ nodeId, incarnationId: `incarnation-${nodeId}`, metadataVersion: 9 })
  const controller = new ActiveController(
    { nodeId: 1, config: configOf({}) },
    { replica, peerView, clock, turns: new Turns(clock, 10), logger: recordingLogger(), random: new CountingRandom() },
  )
  await turn()
  async function outcomeOf(request, change) {
    const outcome = await controller.request(request, 1000, change)
    return outcome.error?.error ?? outcome.kind
  }
  const grant = { kind: 'createAcls', acls: [acl] }
  const revoke = { kind: 'deleteAcls', filters: [acl] }
  t.equal(await outcomeOf(grant), 'answered')
  t.equal(await outcomeOf(revoke, { epoch: 5, access }), 'answered', 'the user revokes its own permission')
  t.equal(await outcomeOf(revoke, { epoch: 5, access }), 'answered', 'the retry succeeds')
  t.equal(await outcomeOf(grant, { epoch: 5, access }), 'REQUEST_TIMED_OUT', 'another change fails')
})
