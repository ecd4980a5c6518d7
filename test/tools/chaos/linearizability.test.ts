/** The checker of administration, with handwritten histories and against a search of all orders. */
import t from 'tap'
import { checkAdministration } from '../../../lib/tools/chaos/core/admin/linearizability.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'

/** Parses operations of the form "START END ACTION VALUE [OUTCOME [ATTEMPTS]]". A dash is an absent value. */
const parse = (text: string) =>
  text.split(', ').map((line) => {
    const [start, end, action, value, outcome = 'ok', attempts = '1'] = line.split(' ')
    const numbers = { startedAt: Number(start), endedAt: Number(end), attempts: Number(attempts) }
    return { resource: 'topic', name: 'orders', action, value: value === '-' ? null : value, outcome, ...numbers }
  })

const cases = {
  'overlapping writes have either order': ['0 5 set a, 1 4 set b, 6 7 read b'],
  'readers agree on that order': ['0 5 set a, 1 4 set b, 6 7 read b, 8 9 read a', 'not linearizable at 8'],
  'only one creation succeeds': ['0 4 create a, 1 5 create a', 'not linearizable at 1'],
  'a rejection needs its reason': ['0 1 create a, 2 3 delete - rejected', 'not linearizable at 2'],
  'an unknown change may come late': ['0 1 delete - unknown, 2 3 create a, 4 5 read -'],
  'a dropped change may not': ['0 1 delete - dropped, 2 3 create a, 4 5 read -', 'not linearizable at 4'],
  'a retry may repeat its change': ['0 9 set a ok 2, 1 2 read a, 3 4 set b, 5 6 read a'],
  'but not after it has returned': ['0 2 set a ok 2, 3 4 set b, 5 6 read a', 'not linearizable at 5'],
  'a retry may find its work done': ['0 1 create a, 2 3 delete -, 2 5 delete - ok 2'],
  'both passwords work during a change': ['0 1 set a, 2 9 set b, 3 4 use b, 5 6 use a'],
  'the old one fails afterwards': ['0 1 set a, 2 3 set b, 5 6 use a', 'used after revocation at 5'],
  'a search that is too large does not pass': [
    range(16)
      .map((at) => `0 1 set ${at}`)
      .join(', '),
    'undecided at 0',
  ],
}

t.test('handwritten histories', async (t) => {
  for (const [name, [history, ...expected]] of Object.entries(cases)) {
    const violations = checkAdministration(parse(history))
    t.strictSame(
      violations.map(({ kind, operation }) => `${kind} at ${operation.startedAt}`),
      expected,
      name,
    )
  }
  const [write, read] = parse('0 1 set a, 2 3 read -')
  t.strictSame(checkAdministration([write, { ...read, resource: 'acl' }, { ...read, name: 'other' }]), [])
})

function hasOrder(operations, current = null): boolean {
  const required = operations.filter(({ outcome }) => outcome !== 'unknown')
  if (required.length === 0) return true
  return operations.some((next) => {
    if (required.some(({ endedAt }) => endedAt < next.startedAt)) return false
    const succeeds = { set: true, read: current === next.value, create: current === null, delete: current !== null }[
      next.action
    ]
    const rest = operations.filter((other) => other !== next)
    return succeeds !== (next.outcome === 'rejected') && hasOrder(rest, succeeds ? next.value : current)
  })
}

t.test('the checker agrees with a search of all orders', async (t) => {
  const random = seeded(chooseSeed())
  const changes = ['set a', 'set b', 'create a', 'delete -']
  const calls = [
    ...changes,
    ...changes.map((change) => `${change} unknown`),
    'create a rejected',
    'delete - rejected',
    'read a',
    'read b',
    'read -',
  ]
  const histories = range(100 + rounds(2000)).map(() =>
    range(8)
      .map((at) => `${at} ${at + random.below(4)} ${random.pick(calls)}`)
      .join(', '),
  )
  t.equal(
    histories.find((text) => hasOrder(parse(text)) !== (checkAdministration(parse(text)).length === 0)),
    undefined,
  )
  t.equal(new Set(histories.map((text) => hasOrder(parse(text)))).size, 2, 'both verdicts occur')
})
