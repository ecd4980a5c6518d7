/** Derives the ACLs that a stream application, connector or mirror needs, as in `app to run stream fraud.js`. */
import { existsSync } from 'node:fs'
import { type Acl, type AclOperation, type AclResourceType, clusterName } from '../../../common/acls.ts'
import { usageFailure } from '../../common/failure.ts'
import { outputTopics, planOf, sourceTopics } from '../../streams/plan.ts'
import type { ConnectorFile } from '../../connect/config.ts'
import { readConnectorFile } from '../connect/config-files.ts'
import { mulberry32 } from '../../../common/mulberry32.ts'
import { ProgramError } from '../../streams/core/failures.ts'
import type { Graph } from '../../streams/core/graph.ts'
import { routedTopics } from './routed-topics.ts'
import { say } from '../shared/output.ts'
import { loadPrograms } from '../stream/load-program.ts'
import { parseHost, principalOf } from '../../access/acl-syntax.ts'
import { upstreamOf } from '../../streams/core/upstream-time.ts'
import { isIntermediate, type Statement } from '../../../sql/syntax.ts'

interface Rule extends Pick<Acl, 'resourceType' | 'patternType' | 'resourceName' | 'operation'> {
  /** `own`: no other application needs the rule. `former`: only earlier releases created this own rule. */
  readonly scope?: 'own' | 'former'
}
type Grant = Omit<Acl, 'permission'>

const example = 'Examples: "app to run stream fraud.js", or "app to run stream fraud on payments,alarms".'

/** Creates one rule per operation. A name that ends with `*` is a prefix. */
function rules(resourceType: AclResourceType, name: string, ...operations: readonly AclOperation[]): readonly Rule[] {
  const isPrefix = name.length > 1 && name.endsWith('*')
  const resourceName = isPrefix ? name.slice(0, -1) : name
  return operations.map((operation) => ({
    resourceType,
    resourceName,
    operation,
    patternType: isPrefix ? 'prefixed' : 'literal',
  }))
}

const scoped = (scope: 'own' | 'former', ...lists: readonly (readonly Rule[])[]): readonly Rule[] =>
  lists.flat().map((rule) => ({ ...rule, scope }))

/** Write access includes `create`, because applications create their output topics. */
const writes = (topic: string): readonly Rule[] => rules('topic', topic, 'create', 'write')
const reads = (topic: string): readonly Rule[] => rules('topic', topic, 'read')

/** Parses `USER to run KIND NAME [on TOPIC,…] [from ADDRESS]` into ACLs. Throws Failure. */
export async function programAcls(words: readonly string[]): Promise<readonly Grant[]> {
  return (await derive(words)).flatMap(({ scope, ...grant }) => (scope === 'former' ? [] : grant))
}

/** Like `programAcls`, but separates the ACLs that other applications of the user may need too. */
export async function removableAcls(words: readonly string[]): Promise<Record<'own' | 'shared', readonly Grant[]>> {
  const all = await derive(words)
  return {
    own: all.flatMap(({ scope, ...grant }) => (scope === undefined ? [] : grant)),
    shared: all.filter(({ scope }) => scope === undefined),
  }
}

async function derive([user = '', , , kind, ...rest]: readonly string[]): Promise<readonly (Grant & Rule)[]> {
  const { resource: named, host } = parseHost(rest)
  const on = named.at(-2) === 'on' ? (named.at(-1) ?? '').split(',').filter((topic) => topic !== '') : []
  const [name, ...more] = on.length > 0 ? named.slice(0, -2) : named
  const rulesForKind =
    kind === undefined || !Object.hasOwn(requiredRules, kind)
      ? undefined
      : requiredRules[kind as keyof typeof requiredRules]
  if (rulesForKind === undefined || name === undefined || more.length > 0)
    throw usageFailure(
      'expected "run", then stream, connect, mirror-source or mirror-target, and a name or file.',
      example,
    )
  const listed = on.flatMap((topic) => [...reads(topic), ...(kind === 'mirror-source' ? [] : writes(topic))])
  const all = [...(await rulesForKind(name, on)), ...listed]
  const unique = new Map(all.map((rule) => [JSON.stringify({ ...rule, scope: undefined }), rule]))
  return [...unique.values()].map((rule) => ({ ...rule, principal: principalOf(user), host }))
}

/** A program follows the offsets of its upstream programs, and the end offsets of their inputs. */
function upstreamRules({ steps }: Graph): readonly Rule[] {
  return steps
    .flatMap((step) => upstreamOf({ step })?.graph ?? [])
    .flatMap((graph) => [
      ...rules('group', graph.name, 'describe'),
      ...[...sourceTopics(graph.steps), ...internalTopics(graph)].flatMap((topic) => rules('topic', topic, 'describe')),
      ...upstreamRules(graph),
    ])
}

/** A reset reads a table in order to write its tombstones, and deletes the records of an intermediate stream. */
function resetRules(output: string, statements: readonly Statement[]): readonly Rule[] {
  if (statements.some(({ topic, kind }) => topic === output && kind === 'table')) return reads(output)
  return isIntermediate(output, statements) ? scoped('own', rules('topic', output, 'delete')) : []
}

const requiredRules = {
  async stream(name: string, on: readonly string[]): Promise<readonly Rule[]> {
    if (!existsSync(name)) {
      if (on.length === 0) throw usageFailure(`cannot determine the topics of stream application "${name}".`, example)
      say(
        `Without its file, the ACLs of "${name}" lack the permission to delete its internal topics and their records.`,
      )
      return scoped('own', streamRules(name), prefixRules(name))
    }
    if (!/\.sql$/i.test(name)) say(`Executing ${name} to determine its topics.`)
    const { graphs, statements } = await loadPrograms(name)
    return graphs.flatMap((graph) => {
      const plan = planOf(graph, () => 1)
      const inputs = plan.parts.flatMap((part) =>
        part.inputs.flatMap(({ kind, topic }) => (kind === 'repartition' ? [] : topic)),
      )
      const internal = internalTopics(graph).flatMap((topic) =>
        rules('topic', topic, 'create', 'read', 'write', 'delete', 'describeConfigs'),
      )
      return [
        ...scoped('own', streamRules(graph.name), internal),
        ...scoped('former', prefixRules(graph.name)),
        ...inputs.flatMap((topic) => rules('topic', topic, 'read', 'describeConfigs')),
        // The statements of a SQL file already have access to each other's groups and topics.
        ...(statements === undefined ? upstreamRules(graph) : resetRules(graph.name, statements)),
        ...outputTopics(plan).flatMap((topic) => [...writes(topic), ...rules('topic', topic, 'describeConfigs')]),
      ]
    })
  },

  async connect(name: string, on: readonly string[]): Promise<readonly Rule[]> {
    const file = existsSync(name) ? await readConnectorFile(name) : undefined
    const { name: connector, config }: ConnectorFile = file ?? { name, config: {} }
    const listed = (key: string): readonly string[] =>
      (config[key] ?? '').split(',').flatMap((topic) => topic.trim() || [])
    const regex = config['topics.regex'] ?? ''
    if (regex !== '' && on.length === 0)
      say(
        `These ACLs do not cover topics.regex "${regex}", because ACLs match only names and prefixes. List the topics after "on", as in "on orders,payments-*".`,
      )
    const prefix = config['topic.prefix']
    const sources = [...listed('topic'), ...(prefix === undefined ? [] : [`${prefix}*`])]
    const routed = routedTopics(config, sources)
    if (routed.includes('*') && on.length === 0)
      say('These ACLs do not cover the topics that the transforms choose. List those topics after "on".')
    return [
      ...rules('group', 'connect-cluster', 'read'),
      ...scoped(
        'own',
        rules('group', config['consumer.override.group.id'] ?? `connect-${connector}`, 'read'),
        rules('transactionalId', `connect-cluster-${connector}-*`, 'write'),
      ),
      ...['configs', 'offsets', 'status'].flatMap((topic) =>
        rules('topic', `connect-${topic}`, 'create', 'read', 'write', 'describeConfigs'),
      ),
      ...listed('topics').flatMap(reads),
      ...[...routed.filter((topic) => topic !== '*'), ...listed('errors.deadletterqueue.topic.name')].flatMap(writes),
    ]
  },

  async 'mirror-source'(group: string, on: readonly string[]): Promise<readonly Rule[]> {
    return [
      ...rules('cluster', clusterName, 'describe', 'describeConfigs'),
      ...rules('group', '*', 'describe'),
      ...scoped('own', rules('group', group, 'read')),
      ...(on.length === 0 ? ['*'] : on).flatMap((topic) => rules('topic', topic, 'read', 'describeConfigs')),
    ]
  },

  /** `mirror reset` deletes a copy. That permission is granted only for topics that the operator has listed. */
  async 'mirror-target'(group: string, on: readonly string[]): Promise<readonly Rule[]> {
    return [...(await mirrorTargetRules(group, on)), ...on.flatMap((topic) => rules('topic', topic, 'delete'))]
  },

  /** The target's rules include the source's, so this kind works on both clusters. */
  mirror(group: string, on: readonly string[]): Promise<readonly Rule[]> {
    say('"run mirror" includes write access, which the source cluster does not need. Use "run mirror-source" there.')
    return mirrorTargetRules(group, on)
  },
} as const

async function mirrorTargetRules(group: string, on: readonly string[]): Promise<readonly Rule[]> {
  return [
    ...rules('cluster', clusterName, 'describe', 'describeConfigs'),
    ...rules('group', '*', 'read'),
    ...scoped('own', rules('transactionalId', `${group}-*`, 'write')),
    ...(on.length === 0 ? ['*'] : on).flatMap((topic) =>
      rules('topic', topic, 'read', 'create', 'write', 'alter', 'describeConfigs', 'alterConfigs'),
    ),
  ]
}

/** The rules for a stream application's group, which a reset deletes, and for its transactional ids. */
function streamRules(name: string): readonly Rule[] {
  return [...rules('group', name, 'read', 'delete'), ...rules('transactionalId', `${name}-*`, 'write')]
}

/** The rules for internal topics whose names are unknown. Other topics may have this prefix, so they omit Delete. */
function prefixRules(name: string): readonly Rule[] {
  return rules('topic', `${name}-*`, 'create', 'read', 'write', 'describeConfigs')
}

/** A join repartitions the input with fewer partitions. The counts can change, so this function tries many of them. */
function internalTopics(graph: Graph): readonly string[] {
  const random = mulberry32(1)
  const plans = Array.from({ length: 256 }, (_, round) => {
    try {
      return planOf(graph, () => 1 + (random() % (1 + (round % 8)))).topics
    } catch (error) {
      if (error instanceof ProgramError) return []
      throw error
    }
  })
  return [...new Set(plans.flat().map(({ name }) => name))]
}
