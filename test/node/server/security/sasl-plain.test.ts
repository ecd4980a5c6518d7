/** Password checks do not monopolize the thread pool. */
import { stat } from 'node:fs/promises'
import t from 'tap'
import { clusterPasswords } from '../../../../lib/node/server/security/sasl/plain.ts'

const credential = { user: 'app', mechanism: 'SCRAM-SHA-256', salt: 'AAAA', iterations: 50_000 } as const
const keys = { storedKey: Buffer.alloc(32).toString('base64'), serverKey: '' }

t.test('file reads are not blocked while many passwords are being checked', async (t) => {
  const check = clusterPasswords(() => ({ credential: { ...credential, ...keys }, exists: true }))
  const order: string[] = []
  const checks = Array.from({ length: 12 }, () =>
    Promise.resolve(check('app', 'wrong')).then(() => order.push('check')),
  )
  // Let the first checks start.
  await new Promise(setImmediate)
  await Promise.all([...checks, stat('.').then(() => order.push('file'))])
  t.ok(order.indexOf('file') <= 1, order.join())
})

t.test('passwords of disconnected clients are not checked', async (t) => {
  const checked: string[] = []
  const check = clusterPasswords((user) => {
    checked.push(user)
    return { credential: { ...credential, ...keys }, exists: true }
  })
  const connection = new AbortController()
  const checks = ['first', 'second', 'third'].map((user) => check(user, 'wrong', connection.signal))
  await new Promise(setImmediate)
  connection.abort()
  await Promise.all([...checks, check('other', 'wrong')])
  t.strictSame(checked, ['first', 'other'])
})
