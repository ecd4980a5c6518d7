/** A login belongs to one incarnation of its user, however a node learns of the user's changes. */
import t from 'tap'
import { complete } from '../../../lib/common/steps.ts'
import { accessChecks } from '../../../lib/node/controller/change-access.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { StoredLogin } from '../../../lib/node/metadata/stored-login.ts'
import { accessOf } from '../../../lib/node/quorum/pending-request.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../lib/node/quorum/snapshot-codec.ts'

const store = (storedKey: string, mechanism = 'SCRAM-SHA-512', user = 'ann') => ({
  type: 'scramCredential',
  ...{ user, mechanism, salt: 's', storedKey, serverKey: 'k', iterations: 4096 },
})
const remove = (mechanism = 'SCRAM-SHA-512') => ({ type: 'removeScramCredential', user: 'ann', mechanism })
const after = (image, records) =>
  replay(
    image,
    records.map((record) => ({ epoch: 1, records: [record] })),
  ).image
const restored = (image) => complete(decodeSnapshot(complete(encodeSnapshot(image)), image.endOffset, image.epoch))
const first = after(emptyImage, [store('old'), store('old', 'SCRAM-SHA-512', 'bob')])

/** Authenticates with the first image, and returns whether the login is still valid with the later image. */
function survives(principal: string, atLogin, later): boolean {
  let image = atLogin
  const login = new StoredLogin(principal, () => image)
  image = later
  return login.isValid()
}

t.test('only a deletion ends a login, at its node and at the controller', async (t) => {
  for (const [change, records, expected] of [
    ['a new password', [store('new')], true],
    ['a move to another mechanism', [store('new', 'SCRAM-SHA-256'), remove()], true],
    ['a deletion', [remove()], false],
    ['a deletion and a new creation', [remove(), store('new')], false],
  ] as const) {
    const replayed = after(first, records)
    const origin = { principal: 'User:ann', isStoredUser: true, login: new StoredLogin('User:ann', () => first) }
    for (const [way, image] of Object.entries({ log: replayed, snapshot: restored(replayed) }))
      t.strictSame(
        [survives('User:ann', first, image), accessChecks()(image.security, accessOf(first, origin)) === undefined],
        [expected, expected],
        `${change}, from the ${way}`,
      )
  }
})

t.test('a snapshot of release 0.8.0 ends only the logins of users whose credentials have changed', async (t) => {
  // Release 0.8.0 has encoded these bytes, for "ann" with the key "old" and "bob" with the key "new".
  const bytes =
    'CAMSJYIBIgoDYW5uEg1TQ1JBTS1TSEEtNTEyGgFzIgNvbGQqAWswgCASJYIBIgoDYm9iEg1TQ1JBTS1TSEEtNTEyGgFzIgNuZXcqAWswgCA='
  const old = complete(decodeSnapshot(Buffer.from(bytes, 'base64'), 20, 1))
  t.strictSame([survives('User:ann', first, old), survives('User:bob', first, old)], [true, false])
  t.strictSame(
    [[store('new')], [remove(), store('new')]].map((records) =>
      survives('User:ann', old, restored(after(old, records))),
    ),
    [true, false],
    'later logins follow the usual rule',
  )
})
