/** The checks of changes and sessions at a broker that has been without a lease. */
import t from 'tap'
import { StaleRequests } from '../../../lib/node/server/network/stale-requests.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'

const cases = {
  'the client has left': [{ hasLeft: true }, 'dropped'],
  'the client has left, and the lease is back': [{ hasLeft: true, leasedSince: 20 }, 'dropped'],
  'a change at a leader': [{ hasLeft: true, schema: api.deleteRecords }, 'dropped'],
  'the lease is older than the connection': [{ hasLeft: true, leasedSince: 5 }, 'starts'],
  'a producer with acks=0 may leave': [{ hasLeft: true, schema: api.produce }, 'starts'],
  'nothing needs a permission': [{}, 'starts'],
  'the ACLs may be stale': [{ hasAuthorizer: true }, 'NOT_CONTROLLER'],
  'the password may be stale': [{ provisional: { credentialVersion: 'old' } }, 'NOT_CONTROLLER'],
  'the broker catches up': [{ hasAuthorizer: true, catchesUp: true }, 'starts'],
  'a peer decides': [{ hasAuthorizer: true, hasRelay: true }, 'starts'],
  'a log level is local': [{ hasAuthorizer: true, schema: api.incrementalAlterConfigs }, 'starts'],
  'a relay has no lease itself': [{ isRelayed: true }, 'NOT_CONTROLLER'],
}

t.test('a change starts only if its client waits and its permission is current', async (t) => {
  for (const [name, [facts, expected]] of Object.entries(cases)) {
    const { schema = api.deleteTopics, leasedSince = Infinity, hasAuthorizer = false, provisional, isRelayed } = facts
    const confirmMetadata = async () => facts.catchesUp === true
    const stale = new StaleRequests({ lease: { leasedSince }, hasAuthorizer, confirmMetadata })
    let hasLeft = false
    setImmediate(() => (hasLeft = facts.hasLeft === true))
    const source = { openedAt: 10, provisional, isRelayed, isAbandoned: () => hasLeft }
    const admit = async () =>
      !stale.mayBeStale(schema, source) ||
      stale.admit(schema.name, { resources: [{ resourceType: 8 }] }, source, () => facts.hasRelay === true)
    t.equal(
      await admit().then(
        (starts) => (starts ? 'starts' : 'dropped'),
        ({ error }) => error,
      ),
      expected,
      name,
    )
  }
})

t.test('a session without a lease lasts only if a lease confirms its credentials', async (t) => {
  const lease = { leasedSince: Infinity }
  let version = 'first'
  const stale = new StaleRequests({ lease, credentialVersion: () => version })
  const sessions = { revoked: stale.authenticated('User:a') }
  const revoked = () => Object.keys(sessions).filter((name) => stale.isRevoked('User:a', sessions[name]))
  t.strictSame(revoked(), [])
  version = 'second'
  sessions.current = stale.authenticated('User:a')
  lease.leasedSince = 0
  t.strictSame(revoked(), ['revoked'])
  version = 'third'
  t.strictSame(revoked(), ['revoked'], 'a confirmed session outlives its password, as in Kafka')
})
