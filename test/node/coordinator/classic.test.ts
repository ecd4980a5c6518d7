/** Runs test/node/coordinator/scripts; test/support/scripts.ts explains UPDATE and SCRIPT. */
import t from 'tap'
import { newMemberId } from '../../../lib/node/coordinator/groups/requests.ts'
import { testScripts } from '../../support/scripts.ts'
import { ScriptShard } from './classic-script.ts'

testScripts('scripts of the classic protocol', 'test/node/coordinator/scripts', () => new ScriptShard())

t.test('a client id of maximum length still yields a valid member id', (t) => {
  const caller = { clientHost: '/127.0.0.1', randomId: 'A'.repeat(22) }
  t.equal(newMemberId({ ...caller, clientId: 'shop' }, null), `shop-${caller.randomId}`)
  t.equal(newMemberId({ ...caller, clientId: 'shop' }, 'till-1'), `till-1-${caller.randomId}`)
  t.equal(newMemberId({ ...caller, clientId: '🛒'.repeat(8000) }, null), `${'🛒'.repeat(255)}-${caller.randomId}`)
  t.end()
})
