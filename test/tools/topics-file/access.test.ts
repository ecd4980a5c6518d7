import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { aclKey } from '../../../lib/common/acls.ts'
import { describeAcl } from '../../../lib/tools/access/acl-syntax.ts'
import { describeQuotas } from '../../../lib/tools/access/quota-syntax.ts'
import { programAcls } from '../../../lib/tools/cli/acl/application-acls.ts'
import { entryOfAcl, entryOfQuotas } from '../../../lib/tools/topics-file/access-entries.ts'
import { readTopicsFiles } from '../../../lib/tools/topics-file/read-files.ts'
import { topicsYaml } from '../../../lib/tools/topics-file/write.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const file = join(folder, 'cluster.yaml')
const read = async (text: string) => {
  await writeFile(file, text)
  return (await readTopicsFiles([file], { readRole: programAcls, env: process.env })).access
}

t.test('a file declares ACLs, roles, quotas and users, with paths relative to it', async (t) => {
  await mkdir(join(folder, 'app'))
  await writeFile(join(folder, 'app/password'), '\uFEFFp w\r\nignored\r\n')
  await writeFile(join(folder, 'app/sink.json'), JSON.stringify({ name: 'sink', config: { topics: 'orders' } }))
  process.env['SAMSA_TEST_PASSWORD'] = 'secret'
  const { acls, quotas, users } = await read(`
users:
  a: { password: { file: app/password } }
  b: { password: { env: SAMSA_TEST_PASSWORD } }
  c:
  d: { state: absent }
acls:
  - allow a to read,write "orders-*"
  - deny "CN=Jane Doe" to all group 'night shift' from 10.0.0.1
  - allow a to read topic orders-*
  - allow b to run connect app/sink.json
quotas: [user a write 1MB, user a read 2MB]
`)
  t.strictSame(
    acls.map(describeAcl).filter((line) => !line.includes('connect-')),
    [
      'allow a to read topic orders-*',
      'allow a to write topic orders-*',
      'deny CN=Jane Doe to all group night shift from 10.0.0.1',
      'allow b to read topic orders',
    ],
  )
  t.strictSame(quotas.map(describeQuotas), ['user a write 1MB read 2MB'])
  t.strictSame(
    users.map(({ name, password, isAbsent }) => [name, password, isAbsent]),
    [
      ['a', 'p w', false],
      ['b', 'secret', false],
      ['c', undefined, false],
      ['d', undefined, true],
    ],
  )
})

t.test('every mistake is reported with its line, and without a password', async (t) => {
  const mistakes = {
    'users:': undefined,
    '  a: { password: hunter2 }': /must come from a variable or a file/,
    '  b: hunter2': /only the keys "password" and "state"/,
    '  c: { hunter2 }': /only the keys/,
    '  d: { password: { env: hunter2 } }': /is not set/,
    '  e: { password: { env: SAMSA_TEST_UNSET } }': /SAMSA_TEST_UNSET is empty or not set/,
    '  f: { password: { file: missing } }': /does not exist/,
    '  g: { state: gone }': /state of "g"/,
    'acls:': undefined,
    '  - a to read x': /begins with "allow" or "deny"/,
    '  - allow a to fly x': /"fly" is not a valid operation/,
    '  - allow a to run stream missing.js on x': /missing.js" does not exist/,
    '  - { principal: "User:a" }': /has no "permission"/,
    'quotas:': undefined,
    '  - user a write 1MB write 2MB': /declared twice/,
    '  - user a write fast': /"fast" is not valid/,
  }
  const { advice } = await read(Object.keys(mistakes).join('\n')).catch((error) => error)
  const expected = Object.values(mistakes).flatMap((pattern, index) => (pattern ? [[index + 1, pattern]] : []))
  const lines = advice.split('\n')
  t.equal(lines.length, expected.length)
  t.strictSame(
    lines.filter((line, at) => !line.startsWith(`${file}:${expected[at][0]}: `) || !expected[at][1].test(line)),
    [],
  )
  t.equal(advice.includes('hunter2'), false)
  for (const start of '*|>&!@%`"[{') {
    const error = await read(`users:\n  a:\n    password: ${start}hunter2\n`).catch((thrown) => thrown)
    t.strictSame([error.exitCode, error.advice.includes('hunter2')], [2, false], start)
  }
})

t.test('an exported entry is read back exactly, whatever its names are', async (t) => {
  const names = [
    'a',
    '*',
    'a*',
    'a b',
    ' ',
    'from',
    'everyone',
    'run',
    '"a"',
    "'",
    'a: #b',
    'null',
    '007',
    'true',
    'a\nb',
    'é',
  ]
  const acls = names.flatMap((name) =>
    ['topic', 'group', 'user', 'delegationToken'].flatMap((resourceType) =>
      ['literal', 'prefixed'].flatMap((patternType) =>
        ['User:a', `User:${name}`, `Group:${name}`].map((principal) => {
          return {
            resourceType,
            patternType,
            resourceName: name,
            principal,
            host: '*',
            operation: 'read',
            permission: 'deny',
          }
        }),
      ),
    ),
  )
  const quotas = [...names, '', null].map((entityName) => ({
    entity: [{ entityType: 'client-id', entityName }],
    values: [
      { key: 'producer_byte_rate', value: 1_048_577 },
      { key: 'request_percentage', value: 0.1 },
    ],
  }))
  const access = await read(topicsYaml({ acls: acls.map(entryOfAcl), quotas: quotas.map(entryOfQuotas) }))
  t.strictSame(access.acls.map(aclKey), [...new Set(acls.map(aclKey))])
  t.strictSame(access.quotas, quotas)
  t.equal(entryOfAcl(acls[0]), 'deny a to read topic a')
})
