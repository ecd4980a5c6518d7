/**
 * Tests the parts of the Raft core that scripts cannot: options, message addressing, the contract of `ready` and
 * `persisted`, and role transitions.
 */
import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { deliveryError } from '../../raft/messages.ts'
import { optionErrors, type RaftOptions } from '../../raft/options.ts'
import { Raft } from '../../raft/raft.ts'
import { transitions } from '../../raft/roles.ts'
import { SimulatedDisk } from './simulation/disk.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'

const self = { id: 1, directoryId: 'a', address: '' }
const random = { below: () => 0 }
const options: RaftOptions = {
  electionTicks: 50,
  fetchTimeoutTicks: 100,
  checkQuorumTicks: 150,
  fetchWaitTicks: 25,
  retryTicks: 25,
  graceTicks: 5,
  maxFetchEntries: 10_000,
  bootstrap: [],
}

function singleVoter(): Raft {
  return new Raft(self, options, new SimulatedDisk([self]).restore(), random)
}

void test('messages for another cluster or replica are rejected', (t) => {
  const to = { id: 1, directoryId: 'a' }
  t.equal(deliveryError('c', self, { clusterId: 'c', to }), undefined)
  t.equal(deliveryError('c', self, { clusterId: 'other', to }), 'wrongCluster')
  t.equal(deliveryError('c', self, { clusterId: 'c', to: { id: 2, directoryId: 'a' } }), 'wrongReplica')
  t.equal(deliveryError('c', self, { clusterId: 'c', to: { id: 1, directoryId: 'b' } }), 'wrongReplica')
  t.equal(deliveryError('c', self, { clusterId: 'c', to: { id: -3, directoryId: undefined } }), undefined)
  t.end()
})

void test('each invalid option is reported', (t) => {
  t.strictSame(optionErrors(options), [])
  t.equal(optionErrors({ ...options, electionTicks: 0 }).length, 1)
  t.equal(optionErrors({ ...options, fetchTimeoutTicks: 10, checkQuorumTicks: 10 }).length, 2)
  t.end()
})

void test('only one write is in flight at a time, and it is reported as persisted only once', (t) => {
  const raft = singleVoter()
  raft.tick()
  const first = raft.ready()
  t.ok(first?.write?.hardState)
  t.equal(raft.propose(1).kind, 'notLeader')
  t.equal(raft.ready(), undefined, 'nothing more until the vote is durable')
  if (first === undefined) throw new Error('nothing is ready')
  raft.persisted(first)
  t.equal(raft.propose(2).kind, 'appended')
  const second = raft.ready()
  assertMatch(t, second?.write, { hardState: undefined, epochStartOffset: 0, append: { from: 0, to: 3 } })
  t.equal(raft.propose(1).kind, 'appended')
  t.equal(raft.ready(), undefined, 'no second write, and nothing is committed')
  assertThrows(t, () => raft.persisted(first), { name: 'AssertionError' })
  if (second !== undefined) raft.persisted(second)
  const third = raft.ready()
  assertMatch(t, third, { highWatermark: 3, write: { epochStartOffset: undefined, append: { from: 3, to: 4 } } })
  t.strictSame(raft.status().isActive, true)
  t.end()
})

void test('the number of messages that wait for a stalled disk is bounded', (t) => {
  const other = { id: 2, directoryId: 'b', address: '' }
  const raft = new Raft(self, options, new SimulatedDisk([self, other]).restore(), random)
  const position = { offset: 0, epoch: 0 }
  raft.step(other, { type: 'voteRequest', epoch: 7, preVote: false, position })
  const hanging = raft.ready()
  assertMatch(t, hanging, { write: { hardState: { epoch: 7 } }, messages: [] })
  for (let i = 0; i < 5000; i++)
    raft.step(other, { type: 'fetchRequest', epoch: 7, position: { offset: i, epoch: 0 }, highWatermark: 0 })
  t.equal(raft.ready(), undefined)
  if (hanging !== undefined) raft.persisted(hanging)
  const messages = raft.ready()?.messages ?? []
  t.equal(messages.length, 1000)
  assertMatch(
    t,
    messages.at(-1)?.message,
    { type: 'fetchResponse', position: { offset: 4999 } },
    'the newest ones are kept',
  )
  t.end()
})

void test('docs/internals/raft.md lists all role transitions, and every role has at least one', (t) => {
  const page = readFileSync('docs/internals/raft.md', 'utf8')
  for (const [from, to] of Object.entries(transitions))
    t.ok(page.includes(`| ${from} | ${to.join(', ')} |`), `docs/internals/raft.md has the transitions of ${from}`)
  const kinds = Object.keys(transitions)
  for (const kind of kinds)
    t.ok(
      Object.entries(transitions).some(([from, to]) => from !== kind && to.some((one) => one === kind)),
      kind,
    )
  t.ok(kinds.every((kind) => kind === 'leader' || transitions[kind as keyof typeof transitions].includes('follower')))
  t.notOk(
    Object.entries(transitions).some(([from, to]) => from !== 'candidate' && to.includes('leader')),
    'only a candidate can become leader',
  )
  t.end()
})
