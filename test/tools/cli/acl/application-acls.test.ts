/** Tests the ACLs that `samsa acl allow USER to run …` derives for an application. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { describeAcl } from '../../../../lib/tools/access/acl-syntax.ts'
import { programAcls } from '../../../../lib/tools/cli/acl/application-acls.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'

const rulesOf = async (...words: string[]): Promise<readonly string[]> =>
  (await programAcls(['app', 'to', 'run', ...words])).map((acl) =>
    describeAcl({ ...acl, permission: 'allow' }).replace('allow app to ', ''),
  )

t.test('derives ACLs for the topics in the application file or on the command line', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-acls-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'orders.json')
  writeFileSync(file, JSON.stringify({ name: 'copy', config: { topics: 'orders,payments', 'connector.class': 'x' } }))
  const includes = (all: readonly string[], ...some: readonly string[]): unknown =>
    t.strictSame(
      some.filter((rule) => !all.includes(rule)),
      [],
      all.join('; '),
    )
  includes(await rulesOf('connect', file), 'read topic orders', 'read topic payments', 'read group connect-copy')
  includes(
    await rulesOf('stream', 'fraud', 'on', 'payments,alarms', 'from', '10.0.0.7'),
    'write topic alarms from 10.0.0.7',
    'read topic fraud-* from 10.0.0.7',
  )
  includes(await rulesOf('mirror', 'copies'), 'write transactional-id copies-*', 'read topic *')
  await assertRejects(t, rulesOf('stream', 'fraud'), /cannot determine the topics of stream application "fraud"/)
  await assertRejects(t, rulesOf('party', 'fraud'), /expected "run", then stream, connect, mirror-source or/)
})

t.test('warns about topics.regex unless the command lists the topics', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-acls-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'orders.json')
  writeFileSync(file, JSON.stringify({ name: 'copy', config: { 'topics.regex': 'orders.*', 'connector.class': 'x' } }))
  const { write } = process.stderr
  let stderr = ''
  process.stderr.write = (text) => {
    stderr += String(text)
    return true
  }
  t.teardown(() => void (process.stderr.write = write))
  await rulesOf('connect', file, 'on', 'orders*')
  t.equal(stderr, '')
  await rulesOf('connect', file)
  assertMatch(t, stderr, /do not cover topics\.regex "orders\.\*"/)
})
