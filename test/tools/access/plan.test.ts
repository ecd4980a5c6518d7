/** Checks plans of access against the broker's own authorizer. */
import t from 'tap'
import { type Acl, aclKey, clusterName } from '../../../lib/common/acls.ts'
import { StandardAuthorizer } from '../../../lib/node/authorizer/authorizer.ts'
import { parseAcls } from '../../../lib/tools/access/acl-syntax.ts'
import { lockoutOf } from '../../../lib/tools/access/lockout.ts'
import { planAccess } from '../../../lib/tools/access/plan.ts'
import { describeQuotas, parseQuotas } from '../../../lib/tools/access/quota-syntax.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'

const aclOf = (line: string): Acl => ({ ...parseAcls(line.split(' ').slice(1))[0], permission: line.split(' ')[0] })
const randomAcls = (random: Seeded): Acl[] => {
  const words = [
    ['allow', 'allow', 'deny'],
    ['ann to', 'bob to', 'everyone to'],
    ['read', 'write', 'alter', 'describe', 'all'],
    ['orders', 'ord*', '*', 'stock', 'cluster', 'cluster'],
    ['from *', 'from *', 'from 10.0.0.1'],
  ]
  const acls = Array.from({ length: random.below(6) }, () => aclOf(words.map((list) => random.pick(list)).join(' ')))
  return [...new Map(acls.map((acl) => [aclKey(acl), acl])).values()]
}
const resources = [
  ...['orders', 'ordinals', 'stock'].map((name) => ({ type: 'topic', name })),
  { type: 'cluster', name: clusterName },
]

/** Returns the requests that the ACLs allow. */
function allowed(acls: readonly Acl[], allowsWithoutAcls: boolean): Set<string> {
  const byKey = new Map(acls.map((acl) => [aclKey(acl), acl]))
  const authorizer = new StandardAuthorizer({ superUsers: [], allowsWithoutAcls }, () => byKey)
  const requests = new Set<string>()
  for (const user of ['ann', 'bob', 'eve'])
    for (const host of ['10.0.0.1', '10.0.0.2'])
      for (const operation of ['read', 'write', 'alter', 'describe'])
        for (const resource of resources)
          if (authorizer.allows({ principal: `User:${user}`, host }, operation, resource))
            requests.add(`${user} ${host} ${operation} ${resource.name}`)
  return requests
}

/** Plays a random plan, and returns the rule that it breaks. */
function play(random: Seeded, tally: { accepted: number; refused: number }): string | undefined {
  const [before, acls, isOpen, prune] = [
    randomAcls(random),
    randomAcls(random),
    random.below(2) === 0,
    random.below(4) > 0,
  ]
  const declared = { acls, quotas: undefined, users: [] }
  const stateOf = (list) => ({ acls: list, quotas: [], users: new Map() })
  const { steps } = planAccess(declared, stateOf(before), { prune, caller: 'User:ann' })
  const states = [before]
  for (const { action, acl } of steps)
    states.push(action === 'create' ? [...states.at(-1), acl] : states.at(-1).filter((other) => other !== acl))
  const kept = before.filter(({ principal }) => !prune || acls.every((acl) => acl.principal !== principal))
  const keysOf = (list) => [...new Set(list.map(aclKey))].sort().join()
  if (keysOf(states.at(-1)) !== keysOf([...acls, ...kept])) return 'the result differs'
  if (planAccess(declared, stateOf(states.at(-1)), { prune, caller: 'User:ann' }).steps.length > 0)
    return 'a second plan has steps'
  const permissions = states.map((state) => allowed(state, isOpen))
  const needed = (host: string) => ['alter', 'describe'].map((operation) => `ann ${host} ${operation} ${clusterName}`)
  const hosts = ['10.0.0.1', '10.0.0.2'].filter((host) => needed(host).every((request) => permissions[0].has(request)))
  // Only a caller with the permission gets as far as a plan.
  if (hosts.length === 0) return undefined
  const refusal = lockoutOf(before, steps, { principal: 'User:ann', isSuperUser: false, isOpenByDefault: isOpen }, [
    'alter',
    'describe',
  ])
  tally[refusal === undefined ? 'accepted' : 'refused']++
  if (refusal !== undefined) return undefined
  const either = new Set([...permissions[0], ...permissions.at(-1)])
  for (const [step, permission] of permissions.entries()) {
    const excess = [...permission].find((request) => !either.has(request))
    if (excess !== undefined) return `step ${step} allows ${excess}`
    if (!hosts.flatMap(needed).every((request) => permission.has(request))) return `step ${step} locks out the caller`
  }
  return undefined
}

t.test('no step grants more than the old or the new state, or locks out the caller', async (t) => {
  const tally = { accepted: 0, refused: 0 }
  const seeds = Array.from({ length: rounds(3000) }, (_, round) => chooseSeed() + round)
  const faults = seeds.flatMap((seed) => {
    const fault = play(seeded(seed), tally)
    return fault === undefined ? [] : `${fault}: ${repeatRoundCommand(seed)}`
  })
  t.strictSame(faults.slice(0, 3), [])
  if (seeds.length >= 100) t.ok(tally.accepted > tally.refused && tally.refused > 0, JSON.stringify(tally))
})

const user = (name: string, password?: string, isAbsent = false) => ({ name, password, isAbsent })

t.test('an old password ends first, a new user begins last, and an equal password is not stored again', async (t) => {
  const users = [
    user('me', 'x'),
    user('new', 'x'),
    user('same', 'x'),
    user('leaked', 'x'),
    user('unknown', 'x'),
    user('gone', undefined, true),
    user('certified'),
  ]
  const existing = {
    me: 'different',
    same: 'same',
    leaked: 'different',
    unknown: 'unknown',
    gone: 'unknown',
    other: 'unknown',
  }
  const { steps } = planAccess(
    { acls: [aclOf('allow leaked to read x')], quotas: undefined, users },
    {
      acls: [aclOf('allow new to all x'), aclOf('allow other to all x')],
      quotas: [],
      users: new Map(Object.entries(existing)),
    },
    { prune: true, caller: 'User:me' },
  )
  t.strictSame(
    steps.map(({ action, name, acl }) => `${action} ${name ?? acl.principal}`),
    ['delete gone', 'password leaked', 'create User:leaked', 'remove User:new', 'create new', 'password me'],
  )
})

t.test(
  'pruning is limited to the declared principals and entities, and to the sections that the files have',
  async (t) => {
    const quotasOf = (...lines: string[]) => lines.map((line) => parseQuotas(line.split(' ')))
    const state = {
      acls: [aclOf('allow ann to read x')],
      quotas: quotasOf(
        'user ann client a write 1MB',
        'user bob write 1MB',
        'each user write 1MB',
        'client a write 1MB read 1MB',
      ),
      users: new Map(),
    }
    const stepsOf = (quotas) =>
      planAccess({ acls: undefined, quotas, users: [user('ann')] }, state, { prune: true, caller: undefined }).steps
    t.strictSame(stepsOf(undefined), [])
    t.strictSame(
      stepsOf(quotasOf('client a write 2MB')).map(({ action, quotas }) => `${action} ${describeQuotas(quotas)}`),
      ['set client a write 2MB', 'remove user ann client a write 1MB', 'remove client a read 1MB'],
    )
  },
)

t.test('a caller with an unknown principal may be any administrator', async (t) => {
  const acl = aclOf('allow CN=ops to alter cluster')
  const reasonFor = (principal, isSuperUser = false) =>
    lockoutOf([acl], [{ kind: 'acl', action: 'remove', acl }], { principal, isSuperUser, isOpenByDefault: false }, [
      'alter',
    ])
  t.strictSame(
    [reasonFor(undefined), reasonFor('User:ann'), reasonFor('User:CN=ops', true)],
    ['it would remove "allow CN=ops to alter cluster"', undefined, undefined],
  )
})

t.test('a caller with an unknown principal cannot create the first ACL on a cluster that is open', async (t) => {
  const steps = [{ kind: 'acl', action: 'create', acl: aclOf('allow ops to all cluster') }]
  const isRefused = (principal) =>
    lockoutOf([], steps, { principal, isSuperUser: false, isOpenByDefault: true }, ['alter']) !== undefined
  t.strictSame([undefined, 'User:ann', 'User:ops'].map(isRefused), [true, true, false])
})
