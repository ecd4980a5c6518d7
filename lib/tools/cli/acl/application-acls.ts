/** Derives the ACLs that a stream application, connector or mirror needs, as in `app to run stream fraud.js`. */
import { existsSync } from 'node:fs'
import { type Acl, type AclOperation, type AclResourceType, clusterName } from '../../../common/acls.ts'
import { usageFailure } from '../../common/failure.ts'
import { outputTopics, planOf } from '../../streams/plan.ts'
import type { ConnectorFile } from '../../connect/config.ts'
import { readConnectorFile } from '../connect/config-files.ts'
import { say } from '../shared/output.ts'
import { loadPrograms } from '../stream/load-program.ts'
import { parseHost, principalOf } from './syntax.ts'

type Rule = Pick<Acl, 'resourceType' | 'patternType' | 'resourceName' | 'operation'>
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

/** Write access includes `create`, because applications create their output topics. */
const writes = (topic: string): readonly Rule[] => rules('topic', topic, 'create', 'write')
const reads = (topic: string): readonly Rule[] => rules('topic', topic, 'read')

/** Parses `USER to run KIND NAME [on TOPIC,…] [from ADDRESS]` into ACLs. Throws Failure. */
export async function programAcls([user = '', , , kind, ...rest]: readonly string[]): Promise<readonly Grant[]> {
  const { resource: named, host } = parseHost(rest)
  const on = named.at(-2) === 'on' ? (named.at(-1) ?? '').split(',').filter((topic) => topic !== '') : []
  const [name, ...more] = on.length > 0 ? named.slice(0, -2) : named
  const rulesForKind =
    kind === undefined || !Object.hasOwn(requiredRules, kind)
      ? undefined
      : requiredRules[kind as keyof typeof requiredRules]
  if (rulesForKind === undefined || name === undefined || more.length > 0)
    throw usageFailure('expected "run", then stream, connect or mirror, and a name or file.', example)
  const all = [...(await rulesForKind(name, on)), ...on.flatMap((topic) => [...reads(topic), ...writes(topic)])]
  const unique = new Map(all.map((rule) => [JSON.stringify(rule), rule]))
  return [...unique.values()].map((rule) => ({ ...rule, principal: principalOf(user), host }))
}

const requiredRules = {
  async stream(name: string, on: readonly string[]): Promise<readonly Rule[]> {
    if (!existsSync(name)) {
      if (on.length === 0) throw usageFailure(`cannot determine the topics of stream application "${name}".`, example)
      return streamRules(name)
    }
    return (await loadPrograms(name)).graphs.flatMap((graph) => {
      const plan = planOf(graph, () => 1)
      const inputs = plan.parts.flatMap((part) =>
        part.inputs.flatMap(({ kind, topic }) => (kind === 'repartition' ? [] : topic)),
      )
      return [...streamRules(graph.name), ...inputs.flatMap(reads), ...outputTopics(plan).flatMap(writes)]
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
    return [
      ...rules('group', 'connect-cluster', 'read'),
      ...rules('group', config['consumer.override.group.id'] ?? `connect-${connector}`, 'read'),
      ...rules('transactionalId', `connect-cluster-${connector}-*`, 'write'),
      ...['configs', 'offsets', 'status'].flatMap((topic) =>
        rules('topic', `connect-${topic}`, 'create', 'read', 'write'),
      ),
      ...listed('topics').flatMap(reads),
      ...[...listed('topic'), ...listed('errors.deadletterqueue.topic.name')].flatMap(writes),
      ...(prefix === undefined ? [] : writes(`${prefix}*`)),
    ]
  },

  /** The same rules apply to the source and the target cluster. */
  async mirror(group: string, on: readonly string[]): Promise<readonly Rule[]> {
    const topics = on.length === 0 ? ['*'] : on
    return [
      ...rules('cluster', clusterName, 'describe'),
      ...rules('group', '*', 'read'),
      ...rules('transactionalId', `${group}-*`, 'write'),
      ...topics.flatMap((topic) =>
        rules('topic', topic, 'read', 'create', 'write', 'alter', 'describeConfigs', 'alterConfigs'),
      ),
    ]
  },
} as const

/**
 * The rules for a stream application's group, and for its transactional ids and internal topics, which start with
 * `NAME-`.
 */
function streamRules(name: string): readonly Rule[] {
  return [
    ...rules('group', name, 'read'),
    ...rules('transactionalId', `${name}-*`, 'write'),
    ...rules('topic', `${name}-*`, 'create', 'read', 'write', 'describeConfigs'),
  ]
}
