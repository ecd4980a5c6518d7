/** Tests that `samsa consume --group` reports why it has no partitions. */
import t from 'tap'
import type { GroupDescription, GroupMember } from '../../../../lib/client/admin/groups.ts'
import { waitingReason } from '../../../../lib/tools/cli/consume/waiting-member.ts'
import { Producer } from '../../../../lib/client/index.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { program } from '../../../support/node-process.ts'
import { until, within } from '../../../support/waiting.ts'

const partitions = (...numbers: number[]) => [{ topic: 'orders', partitions: numbers }]

const member = (memberId: string, more: Partial<GroupMember> = {}): GroupMember => ({
  memberId,
  instanceId: null,
  rackId: null,
  clientId: `client-${memberId}`,
  clientHost: '/10.0.0.1',
  memberEpoch: 1,
  protocol: 'consumer',
  subscribedTopics: ['orders'],
  subscribedRegex: null,
  assignment: [],
  target: [],
  ...more,
})

const group = (state: string, ...members: GroupMember[]): GroupDescription => ({
  groupId: 'billing',
  type: 'consumer',
  state,
  protocolType: 'consumer',
  assignor: 'uniform',
  groupEpoch: 1,
  assignmentEpoch: 1,
  coordinator: 1,
  members,
})

t.test('describes why a member is waiting for partitions', (t) => {
  const holder = member('a', { assignment: partitions(0, 1, 2) })
  const reason = (described: GroupDescription) => waitingReason(described, 'own', 45_000)
  t.equal(reason(group('Stable', member('own'))), undefined, 'there are no other members')
  assertMatch(
    t,
    reason(group('Stable', holder, member('own'))),
    /^the group has 2 members, and all partitions are assigned to others: client-a at 10.0.0.1 has orders\/0-2\..* 45 s after/s,
  )
  assertMatch(
    t,
    reason(group('Reconciling', holder, member('b'), member('own', { target: partitions(2) }))),
    /^orders\/2 must first be released by client-a at 10.0.0.1\./,
  )
  assertMatch(
    t,
    reason(group('PreparingRebalance', holder)),
    /is rebalancing, and is waiting for client-a at 10.0.0.1\./,
  )
  t.end()
})

t.test('a member without partitions reports the reason once, unless -q is given', async (t) => {
  const cluster = await createCluster({ topics: { orders: { partitions: 1 } } })
  const consume = (...flags: string[]) =>
    startChild(process.execPath, [program, 'consume', 'orders', '--group', 'billing', ...flags], {
      env: { ...process.env, SAMSA_BOOTSTRAP: cluster.bootstrap, NO_COLOR: '1' },
    })
  const first = await consume()
  const children = [first]
  t.teardown(async () => {
    for (const child of children) child.process.kill('SIGKILL')
    await cluster.stop()
  })
  const producer = new Producer({ bootstrapServers: cluster.bootstrap })
  await producer.send('orders', { value: 'a' })
  await producer.close()
  await until('the first member has the partition', () => first.stdout() === 'a\n')
  const quiet = await consume('-q')
  const waiting = await consume()
  children.push(quiet, waiting)
  await until('the last member says for whom it waits', () =>
    /waiting for partitions: .* has orders\/0\./.test(waiting.stderr()),
  )
  for (const child of children) child.process.kill('SIGINT')
  await Promise.all(children.map(({ ended }) => ended))
  t.equal(waiting.stderr().match(/waiting/g)?.length, 1)
  t.equal(first.stderr() + quiet.stderr(), '')

  const writer = new Producer({ bootstrapServers: cluster.bootstrap, transactionalId: 'bills' })
  const transaction = await writer.beginTransaction()
  const service = { groupId: 'service', memberId: '', groupInstanceId: null, generationId: -1 }
  await transaction.sendOffsets({ topic: 'orders', partition: 0, nextOffset: 1 }, service)
  const held = await consume('--group', 'service')
  children.push(held)
  await until('it says which transaction holds its offsets', () =>
    /offsets of orders\/0: transaction "bills" .*samsa transaction abort bills/s.test(held.stderr()),
  )
  await transaction.abort()
  await writer.close()
  await until('it reads', () => held.stdout() === 'a\n')

  const classic = ['--group', 'old', '--group-protocol', 'classic', '--timeout', '60']
  const dead = await consume(...classic)
  await until('a classic member reads', () => dead.stdout() === 'a\n')
  dead.process.kill('SIGKILL')
  const joining = await consume(...classic)
  children.push(joining)
  await until('it reports that the group is rebalancing', () =>
    /rebalancing, and is waiting for/.test(joining.stderr()),
  )
  joining.process.kill('SIGINT')
  assertMatch(t, await within('it leaves although its JoinGroup is pending', joining.ended, 20_000), { code: 130 })
})
