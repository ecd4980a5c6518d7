/** Tests what is learned from a run without faults, and how a run with faults is compared with it. */
import t from 'tap'
import { learn } from '../../../lib/tools/chaos/core/application/behaviour.ts'
import type { ApplicationEvent } from '../../../lib/tools/chaos/core/application/events.ts'
import { totalsText } from '../../../lib/tools/chaos/core/application/text.ts'
import type { ApplicationVerdict } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { History } from './application-history.ts'

const withoutFaults = (settings: Partial<ApplicationEvent> = {}) => new History({ kinds: [], ...settings })
const problems = ({ findings }: ApplicationVerdict) => findings.map(({ kind, id, counts }) => ({ kind, id, counts }))
const twoTopics = { out: ['invoices', 'emails'] }
const email = { topic: 'emails' }

t.test('a record that the application filters out needs no output, but all other records do', async (t) => {
  const { normal, irregularity } = learn(withoutFaults().send(0, 1, 0, 1).write([0, 2]).seen)
  t.strictSame([normal.outputs, irregularity], [[[[1]], [[0]]], undefined])
  t.strictSame(problems(new History({ normal }).send(0, 1, 0, 1).write([0]).commit(4).end()), [
    { kind: 'missing', id: '2', counts: [{ destination: 'invoices', actual: 0, normal: 1 }] },
  ])
})

t.test('outputs are counted per topic', async (t) => {
  const { normal } = learn(withoutFaults(twoTopics).send(0, 0).write([0, 1]).write([0, 1], email).seen)
  const run = new History({ ...twoTopics, normal }).send(0, 0, 0).write([0, 1, 2]).write([0, 2, 2], email)
  t.strictSame(problems(run.commit(3).end()), [
    { kind: 'missing', id: '1', counts: [{ destination: 'emails', actual: 0, normal: 1 }] },
    { kind: 'doubled', id: '2', counts: [{ destination: 'emails', actual: 2, normal: 1 }] },
  ])
})

t.test('a record may be routed to any topic to which the same sample record was routed without faults', async (t) => {
  const { normal, irregularity } = learn(withoutFaults(twoTopics).send(0, 0).write([0]).write([1], email).seen)
  t.equal(irregularity, undefined)
  const run = new History({ ...twoTopics, normal }).send(0, 0, 0).write([1]).write([0], email).commit(3)
  t.strictSame(
    problems(run.end()).map(({ id }) => id),
    ['2'],
  )
})

t.test('a record that goes to a dead-letter topic only under faults is counted, and is not missing', async (t) => {
  const { normal } = learn(withoutFaults(twoTopics).send(0, 0).write([0, 1]).seen)
  const { passed, rerouted } = new History({ ...twoTopics, normal }).send(0, 0).write([0]).write([1], email).end()
  t.strictSame({ passed, rerouted }, { passed: true, rerouted: 1 })
})

t.test(
  'several distinct outputs per record are normal, but identical outputs for every record count as duplicates',
  async (t) => {
    const lines = withoutFaults()
      .send(0, 0)
      .write([0])
      .write([0], { checksum: 9 })
      .write([1])
      .write([1], { checksum: 9 })
    t.strictSame([learn(lines.seen).normal.outputs, lines.end().passed], [[[[2]]], true])
    t.strictSame(
      problems(withoutFaults().send(0, 0).write([0, 0, 1, 1]).end()).map(({ kind }) => kind),
      ['doubled'],
    )
    const tickets = withoutFaults().send(0, 1, 0, 1).write([0, 1, 1, 2, 3, 3])
    t.strictSame(learn(tickets.seen).normal.outputs, [[[1]], [[2]]], 'the number of copies may depend on the input')
  },
)

t.test(
  'the normal output cannot be learned if only some of several equal records have output, unless loss is allowed',
  async (t) => {
    const irregularity = (expect: ApplicationEvent['expect']) =>
      learn(withoutFaults({ expect }).send(0, 0, 0).write([0, 2]).seen).irregularity?.fewer.input.id
    t.strictSame([irregularity('at-least-once'), irregularity('at-most-once')], ['1', undefined])
  },
)

t.test('records that the application has not reached count as unfinished, not as filtered', async (t) => {
  const { findings } = withoutFaults().send(0, 0, 0).write([0]).commit(1).end('stuck')
  t.strictSame(
    findings.map(({ kind, id, others }) => [kind, id, others]),
    [['unfinished', '1', 1]],
  )
})

t.test('key order is checked if the application preserves it without faults, or on request', async (t) => {
  const kinds = (history: History) => problems(history.send(0, 0).write([1, 0]).end()).map(({ kind }) => kind)
  t.strictSame(kinds(withoutFaults()), [])
  t.strictSame(kinds(withoutFaults({ requiresOrder: true })), ['reordered'])
  t.strictSame(kinds(new History({ normal: { outputs: [[[1]]], isOrdered: true } })), ['reordered'])
  const replayed = new History({ expect: 'at-least-once' }).send(0, 0).write([1]).restart().write([0, 1])
  t.strictSame(problems(replayed.end()), [], 'a replay restores the order')
})

t.test('the longest pause between the results of the --result command is measured', async (t) => {
  const run = new History({ out: [] }).send(0, 0).store(0).killNode().wait(2700).store(1)
  t.equal(totalsText(run.end()), 'orders 2 → results 2      1 fault in 10 s, longest pause about 3.0 s')
})
