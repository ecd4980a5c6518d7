/** A command line for every administrative command, with the check of its report. */
import { listAcls } from '../../../../lib/client/admin/acls.ts'
import { describeFeatures } from '../../../../lib/client/admin/brokers.ts'
import { describeConfigs } from '../../../../lib/client/admin/configs.ts'
import { describeMaintenance } from '../../../../lib/client/admin/maintenance.ts'
import { currentPositions } from '../../../../lib/client/admin/offsets-by-group.ts'
import { describeQuorum } from '../../../../lib/client/admin/quorum.ts'
import { listQuotas } from '../../../../lib/client/admin/quotas.ts'
import { describeCluster } from '../../../../lib/client/admin/topics.ts'
import { isOpenTransaction, listTransactions } from '../../../../lib/client/admin/transactions.ts'
import { listUsers } from '../../../../lib/client/admin/users.ts'
import type { Cluster } from '../../../../lib/client/cluster.ts'
import { wholeRanges } from '../../../../lib/client/consumer/ranges.ts'
import { logOf } from '../../mirror/clusters.ts'

export const limitMs = 60_000

/** The true state, as a client with all permissions reads it. */
export interface Truth {
  readonly client: Cluster
  /** The name of the command's own topic, group, user or subject. */
  readonly name: string
  readonly condition: string
  readonly down: readonly number[]
  /** All topics and partitions, before the first change. */
  readonly topics: readonly string[]
  readonly partitions: readonly { leader: number; replicas: readonly number[] }[]
  readonly registry: (path: string) => Promise<unknown>
}

/** In all texts, `@` stands for the name of the command's own resources. All reading commands share that name. */
export interface Row {
  readonly words?: string
  readonly input?: string
  /** Further words that make the request partly invalid. The default is an unknown flag. */
  readonly invalid?: string
  /** The conditions in which the command may fail, besides "invalid" and "leaderless". */
  readonly mayFail?: string
  /** The exit code of a twin that comes second, if the command promises to report that. */
  readonly second?: number
  /** A topic has one record in each partition, which a group has not read yet. */
  readonly needs?: 'topic' | 'group' | 'transaction'
  readonly before?: string
  readonly after?: string
  /** For a reading command, returns the reported and the true value. */
  readonly compare?: (report, truth: Truth) => readonly [unknown, unknown]
  /** Whether a node is missing from the report. It must respond within a limit that `--timeout` does not extend. */
  readonly missesNode?: (report, condition: string) => boolean
  /** For a change, returns whether each of its parts has taken effect. */
  readonly effects?: (truth: Truth) => readonly Promise<boolean>[]
  /** Whether a failed command reports the change of its own resource as done. */
  readonly claims?: (report) => boolean
  /** Whether the requested state may hold even before the command. */
  readonly mayHold?: true
}

const outages = 'dead paused offline moving'
const always = `healthy twin hidden ${outages}`
const schema = '"string"'
const register = 'schema register @ string.avsc'
const is = async (value: Promise<unknown>, expected: unknown) => (await value) === expected
const count = (items, test = (_) => true) => items.filter(test).length
const namesOf = (items, key = 'name') => items.map((item) => item[key]).sort()
const partitionsOf = async ({ client, name }: Truth) => (await client.metadata([name])).topics[0].partitions
const everywhere = async ({ client }: Truth) =>
  (await client.metadata(null)).topics.flatMap((topic) => topic.partitions)
const hasPartitions = async (truth: Truth, length: number) => (await partitionsOf(truth)).length === length
const hasOneReplica = async (truth: Truth) => (await partitionsOf(truth)).every(({ replicas }) => replicas.length === 1)
const hasConfig = async ({ client, name }: Truth) =>
  (await describeConfigs(client, { type: 'topic', name }, limitMs, ['segment.ms']))[0].value === '7200000'
async function copiedRecords(truth: Truth): Promise<number> {
  const name = `${truth.name}-copy`
  const partitions = await partitionsOf({ ...truth, name })
  const logs = await Promise.all(partitions.map(({ partition }) => logOf(truth.client, name, partition)))
  return logs.flatMap(({ records }) => records).length
}
const offsetsOf = ({ client, name }: Truth) => currentPositions(client, { groupId: name, isShare: false }, limitMs)
const hasAcl = async ({ client, name }: Truth) =>
  (await listAcls(client, { principal: `User:${name}` }, limitMs)).length > 0
const hasUser = async ({ client, name }: Truth) => namesOf(await listUsers(client, [], limitMs)).includes(name)
const hasQuota = async ({ client, name }: Truth) =>
  (await listQuotas(client, limitMs)).some(({ entity }) => entity[0].entityName === name)
const hasSubject = async ({ registry, name }: Truth) => (await registry('subjects')).includes(name)
const hasFeature = async ({ client }: Truth, name: RegExp) =>
  (await describeFeatures(client, limitMs)).some((feature) => name.test(feature.name) && feature.level > 0)
const isVoter = async ({ client }: Truth) => (await describeQuorum(client, limitMs)).voters.some(({ id }) => id === 4)
const isInMaintenance = async ({ client }: Truth) => (await describeMaintenance(client, limitMs)).includes(4)

/** A list must have all entries, or state that it is incomplete. */
const listing = (reported, expected, { incomplete }) =>
  [incomplete === undefined ? reported : expected, expected] as const
/** A total must be right or unknown, and it must be known in a healthy cluster. */
const lagOf = ({ groups }, { condition, down }: Truth) => {
  const expected = condition === 'hidden' ? 4 : 2
  const isExcused = groups.some(({ lag }) => lag === null) && (down.length > 0 || condition === 'hidden')
  return [isExcused ? expected : groups.reduce((sum, { lag }) => sum + lag, 0), expected] as const
}
const lag: Row = {
  words: '@',
  invalid: 'missing',
  compare: lagOf,
  missesNode: ({ groups }, condition) => condition !== 'hidden' && count(groups || [], ({ lag }) => lag === null) > 0,
}
const dumpLog: Row = { words: '@/1', mayFail: 'offline', compare: (report) => [report.log.highWatermark, 1] }
const verifyLog: Row = {
  words: '@',
  compare: (report, { condition }) => listing(report.logs.length, condition === 'offline' ? 2 : 4, report),
}
const quarantine: Row = {
  compare: (report, { down }) => [
    [report.logs, 'incomplete' in report],
    [[], down.length > 0],
  ],
}
const whileHealthy = (_, { down }: Truth) => [[], down] as const

/** The commands that only read. They run first. */
export const reads: Readonly<Record<string, Row>> = {
  // A busy machine can make a healthy node look slow.
  status: {
    mayFail: always,
    compare: (report, { down, partitions }) => [
      [[], report.partitions.partitions],
      [down, partitions.length],
    ],
  },
  'cluster describe': {
    compare: (report, { partitions }) => [
      [report.partitions, report.offline],
      [partitions.length, count(partitions, ({ leader }) => leader < 0)],
    ],
  },
  'cluster safe-to-stop': { words: '1', mayFail: always, compare: whileHealthy },
  'quorum describe': { compare: (report, { down }) => [report.toleratedFailures <= 1 - down.length, true] },
  'topic list': {
    words: '--internal',
    compare: (report, { topics }) => listing(namesOf(report.topics), topics, report),
  },
  'topic describe': {
    words: '@ --under-replicated',
    invalid: 'missing',
    compare: (report, { down, condition }) => [
      report.topics.length > 0 || down.length === 0 || condition === 'moving',
      true,
    ],
  },
  'topic export': {
    compare: (report, { topics }) =>
      listing(
        Object.keys(report.topics).sort(),
        topics.filter((name) => !name.startsWith('_')),
        { incomplete: report.stderr.match(/ACLs hide/)?.[0] },
      ),
  },
  'config describe': {
    words: 'topic @ retention.ms',
    compare: (report) => [namesOf(report.configs, 'value'), ['-1']],
  },
  explain: { words: '@', compare: (report, { condition }) => [report.isCurrent && condition === 'leaderless', false] },
  clients: {
    compare: (report, { down }) => ['incomplete' in report, down.length > 0],
    missesNode: (report) => 'incomplete' in report || JSON.stringify(report).includes('No broker has reported'),
  },
  events: { words: '--topic @ --kind topic', compare: (report) => [report.change, 'created'] },
  dump: { words: '@ --to @.dump', invalid: 'missing', mayFail: 'offline', compare: (report) => [report.records, 2] },
  lag,
  'group lag': lag,
  'group describe': lag,
  'group list': {
    needs: 'group',
    compare: (report, { name }) => [namesOf(report.groups, 'group').includes(name), true],
  },
  'group members': { words: '@', invalid: 'missing', compare: (report) => [namesOf(report.groups, 'members'), [[]]] },
  'transaction list': {
    needs: 'transaction',
    compare: (report, { name }) =>
      listing(namesOf(report.transactions, 'transactionalId').includes(name), true, report),
  },
  'transaction describe': {
    words: '@',
    invalid: 'missing',
    compare: (report) => [namesOf(report.transactions, 'state'), ['Ongoing']],
  },
  'reassign plan': {
    words: '--drain 4',
    invalid: '--drain 9',
    mayFail: `hidden ${outages}`,
    compare: (report, { partitions }) => [
      count(report.partitions) >= count(partitions, ({ replicas }) => replicas.includes(4)),
      true,
    ],
  },
  'reassign status': { compare: (report, { condition }) => [report.reassignments.length > 0, condition === 'moving'] },
  'acl list': { before: 'acl allow @ to read x', words: '@', compare: (report) => [report.acls.length, 1] },
  'user list': {
    before: 'user create @ --generate',
    compare: (report, { name }) => [namesOf(report.users).includes(name), true],
  },
  'quota list': {
    before: 'quota set user @ write 1MB',
    compare: (report, { name }) => [JSON.stringify(report.quotas).includes(name), true],
  },
  'schema list': { before: register, compare: (report, { name }) => [namesOf(report, 'subject').includes(name), true] },
  'schema show': { words: '@', invalid: '9', compare: (report) => [report.schema, schema] },
  'schema check': { words: '@ string.avsc', compare: (report) => [report.isCompatible, true] },
  'storage dump': dumpLog,
  'log dump': dumpLog,
  'storage verify': verifyLog,
  'log verify': verifyLog,
  'storage quarantine list': quarantine,
  'storage quarantine remove': { ...quarantine, words: '--all --execute' },
  'wait healthy': { mayFail: outages, compare: whileHealthy },
  'wait topic': { words: '@', invalid: 'a/b', mayFail: outages, compare: whileHealthy },
  'wait group': { words: '@ --caught-up', mayFail: always, compare: () => ['caught up', 'two unread records'] },
  'wait reassignment': {
    words: '@',
    invalid: 'missing',
    mayFail: 'moving',
    compare: (_, { condition }) => [false, condition === 'moving'],
  },
}

const altered = (truth: Truth) => [hasPartitions(truth, 3), hasConfig(truth)]
const acl: Row = { words: '@ to read x', effects: (truth) => [hasAcl(truth)] }

/** The commands that change their own resources. They run concurrently. */
export const changes: Readonly<Record<string, Row>> = {
  'topic create': {
    words: '@ -p 2 -r 1 --if-not-exists',
    invalid: 'a/b',
    claims: (report) => report.topics?.length === 1,
    effects: (truth) => [hasPartitions(truth, 2)],
  },
  'topic alter': { needs: 'topic', words: '@ -p 3 -c segment.ms=2h', invalid: '-c retention.mss=1', effects: altered },
  'topic apply': {
    needs: 'topic',
    words: '-',
    input: 'topics: { @: { partitions: 3, config: { segment.ms: 2h, min.cleanable.dirty.ratio: RATIO } } }',
    invalid: '--verbose',
    effects: altered,
  },
  'topic copy': {
    needs: 'topic',
    words: '@ @-copy -p 3 --partitioner murmur2',
    invalid: '--group missing',
    mayFail: 'offline',
    second: 6,
    effects: (truth) => [copiedRecords(truth).then((records) => records === 2)],
  },
  'topic delete': {
    needs: 'topic',
    words: '@ --if-exists',
    invalid: 'ledger',
    claims: (report) => report.deleted?.length === 1,
    effects: (truth) => [hasPartitions(truth, 0)],
  },
  'topic empty': {
    needs: 'topic',
    words: '@',
    invalid: '-p 0,9',
    mayFail: 'offline',
    effects: ({ client, name: topic }) =>
      [0, 1].map(async (partition) => (await wholeRanges(client, [{ topic, partition }], limitMs))[0].from === 1),
  },
  'config set': {
    needs: 'topic',
    words: 'topic @ segment.ms=2h',
    invalid: 'retention.mss=1',
    effects: (truth) => [hasConfig(truth)],
  },
  'config unset': {
    needs: 'topic',
    before: 'config set topic @ segment.ms=2h',
    words: 'topic @ segment.ms',
    invalid: 'retention.mss',
    effects: (truth) => [is(hasConfig(truth), false)],
  },
  'group delete': { needs: 'group', words: '@ --if-exists', effects: (truth) => [is(offsetsOf(truth).then(count), 0)] },
  'group delete-offsets': {
    needs: 'group',
    words: '@ --topic @',
    invalid: '--topic missing',
    second: 5,
    effects: (truth) => [offsetsOf(truth).then((offsets) => offsets.every(({ topic }) => topic !== truth.name))],
  },
  'group reset': {
    needs: 'group',
    words: '@ --all-topics --to-latest --execute',
    mayFail: 'hidden offline',
    effects: (truth) =>
      ['some', 'every'].map(async (test) => (await offsetsOf(truth))[test](({ offset }) => offset === 1)),
  },
  'transaction abort': {
    needs: 'transaction',
    words: '@',
    effects: ({ client, name }) => [
      listTransactions(client, limitMs).then(
        (all) => !namesOf(all.filter(isOpenTransaction), 'transactionalId').includes(name),
      ),
    ],
  },
  'reassign execute': {
    needs: 'topic',
    words: '--topics @ -r 1 --wait TIMEOUT',
    invalid: '--topics missing',
    mayFail: 'offline',
    mayHold: true,
    effects: (truth) => [hasOneReplica(truth)],
  },
  'reassign cancel': {
    needs: 'topic',
    words: '--topics @',
    mayHold: true,
    effects: (truth) => (truth.condition === 'moving' ? [hasOneReplica(truth)] : [hasPartitions(truth, 2)]),
  },
  'acl allow': acl,
  'acl deny': acl,
  'acl remove': {
    before: 'acl allow @ to read x',
    words: '@',
    second: 5,
    effects: (truth) => [is(hasAcl(truth), false)],
  },
  'user create': { words: '@ --generate', second: 6, effects: (truth) => [hasUser(truth)] },
  'user password': {
    before: 'user create @ --generate',
    words: '@ --generate',
    mayHold: true,
    effects: (truth) => [hasUser(truth)],
  },
  'user delete': {
    before: 'user create @ --generate',
    words: '@',
    second: 5,
    effects: (truth) => [is(hasUser(truth), false)],
  },
  'quota set': { words: 'user @ write 1MB', invalid: 'connections 5', effects: (truth) => [hasQuota(truth)] },
  'quota remove': {
    before: 'quota set user @ write 1MB',
    words: 'user @ write',
    invalid: 'flying',
    second: 5,
    effects: (truth) => [is(hasQuota(truth), false)],
  },
  'schema register': {
    words: '@ string.avsc',
    invalid: '--reference a=missing',
    effects: (truth) => [hasSubject(truth)],
  },
  'schema set': {
    words: '@ --compatibility FULL',
    invalid: '--mode FLYING',
    effects: ({ registry, name }) => [
      registry(`config/${name}`).then((config) => config.compatibilityLevel === 'FULL'),
    ],
  },
  'schema delete': {
    before: register,
    words: '@',
    invalid: '9',
    second: 5,
    effects: (truth) => [is(hasSubject(truth), false)],
  },
  'schema takeover': {
    mayHold: true,
    effects: ({ registry }) => [registry('mode').then(({ mode }) => mode === 'READWRITE')],
  },
  'cluster enable-share-groups': { mayHold: true, effects: (truth) => [hasFeature(truth, /share/)] },
  'cluster finalize-upgrade': { mayHold: true, effects: (truth) => [hasFeature(truth, /store/)] },
}

/** The commands that change the whole cluster. They run last, in this order, and each is checked immediately. */
export const clusterChanges: Readonly<Record<string, Row>> = {
  'cluster maintenance enable': {
    words: '4 --wait TIMEOUT',
    mayFail: outages,
    effects: (truth) => [
      isInMaintenance(truth).then(
        async (isSet) =>
          isSet && (await everywhere(truth)).every(({ leader, isr }) => leader !== 4 || isr.length === 1),
      ),
    ],
  },
  'cluster maintenance disable': {
    words: '4 --wait TIMEOUT',
    mayHold: true,
    effects: (truth) => [is(isInMaintenance(truth), false)],
  },
  'leader elect': {
    needs: 'topic',
    words: '--topics @',
    invalid: '--topics missing',
    mayFail: always,
    mayHold: true,
    effects: (truth) => [
      partitionsOf(truth).then((all) =>
        all.every(({ leader, replicas }) => leader === replicas[0] && !truth.down.includes(leader)),
      ),
    ],
  },
  'quorum add-voter': { words: '4', second: 6, effects: (truth) => [isVoter(truth)] },
  'quorum remove-voter': { words: '4', second: 5, mayHold: true, effects: (truth) => [is(isVoter(truth), false)] },
  // Another voter may win the election.
  'quorum transfer': {
    words: '1',
    mayFail: always,
    mayHold: true,
    effects: ({ client }) => [describeQuorum(client, limitMs).then(({ leaderId }) => leaderId === 1)],
  },
  'cluster decommission': {
    words: '4 --concurrent-moves 99',
    mayFail: `hidden ${outages}`,
    after: 'config unset broker 4 cordoned.log.dirs',
    effects: (truth) => [everywhere(truth).then((all) => all.every(({ replicas }) => !replicas.includes(4)))],
  },
  'cluster rebalance': {
    words: '--concurrent-moves 99',
    mayFail: `hidden ${outages}`,
    mayHold: true,
    effects: (truth) => [everywhere(truth).then((all) => all.some(({ replicas }) => replicas.includes(4)))],
  },
  'cluster unregister': {
    words: '3',
    mayFail: 'healthy twin hidden',
    effects: ({ client }) => [describeCluster(client, limitMs).then(({ brokers }) => brokers.length === 3)],
  },
}

/** The commands that select a cluster, but do not administer it. Their own tests inject faults. */
export const notAdministrative = [
  ...['produce', 'consume', 'sql', 'redrive', 'restore', 'backup create', 'debug bundle', 'http', 'profile create'],
  ...['mirror run', 'mirror status', 'mirror cutover', 'mirror reset', 'connect run', 'watch'],
  ...['stream run', 'stream status', 'stream state', 'stream skip', 'stream reset', 'chaos run'],
]
