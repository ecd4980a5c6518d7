/** Generates docs/reference/configuration.md from the config tables. */
import { brokerConfigs, isBrokerConfig } from '../../lib/config/broker-configs.ts'
import { controllerOnlyConfigs } from '../../lib/config/controller-configs.ts'
import { groupConfigs } from '../../lib/config/group-configs.ts'
import { groupOverrides } from '../../lib/config/group-overrides.ts'
import type { ConfigDefinition, ConfigEffect } from '../../lib/config/define.ts'
import { logConfigs } from '../../lib/config/log-configs.ts'
import { networkConfigs } from '../../lib/config/network-configs.ts'
import { replicationConfigs } from '../../lib/config/replication-configs.ts'
import { samsaConfigs } from '../../lib/config/samsa-configs.ts'
import { saslConfigs } from '../../lib/config/sasl-configs.ts'
import { securityConfigs } from '../../lib/config/security-configs.ts'
import { shareConfigs } from '../../lib/config/share-configs.ts'
import { tlsConfigs } from '../../lib/config/tls-configs.ts'
import { topicConfigs, topicSynonyms } from '../../lib/config/topic-configs.ts'
import { transactionConfigs } from '../../lib/config/transaction-configs.ts'

const introduction = `# Configuration

A node uses the same config keys as Kafka's \`server.properties\`.
You can set them in four ways:

| source | example |
|---|---|
| a properties or YAML file | \`samsa node start --config server.properties\` |
| [environment variables](../operate/containers.md#environment-variables), which override the file | \`KAFKA_NUM_PARTITIONS=6 samsa node start --kafka-env\` |
| the command line, which overrides both | \`samsa node start --set num.partitions=6\`, \`samsa up --set num.partitions=6\` |
| dynamic configs of a running cluster | \`samsa config set topic orders retention.ms=86400000\`; the other targets are \`group ID\`, \`broker ID\` and \`cluster\` |

The \`server.properties\`, \`broker.properties\` and \`controller.properties\` files that ship with Kafka work unchanged, but files for ZooKeeper mode do not.
Files can be encoded in UTF-8 or UTF-16, with any line endings.
If a key is repeated, a properties file uses the last value, and a YAML file is rejected.
A node reports unknown keys and most invalid values together.
Once those errors are fixed, it reports conflicts between keys, and then invalid values that an earlier release accepted.

The order of precedence is: topic or group config, dynamic config of one broker, dynamic config of the cluster, file or command line, default.
\`samsa config describe\` shows the source of each value.

Broker keys are read at startup.
A key that is marked *dynamic* can also be changed in a running cluster, for one broker or, unless noted otherwise, for all.
The tables show the built-in defaults; \`samsa up\` overrides some of them, such as the replication factors.

## Keys that take effect on controllers

The active controller decides leader elections and fencing, so set these keys on every controller:

${[...controllerOnlyConfigs].map((name) => `- \`${name}\``).join('\n')}

A dedicated broker logs a warning if it sets one of them to a non-default value, and \`samsa config describe\` adds a note.
Controllers also need \`broker.session.timeout.ms\`, which should have the same value on all nodes.

The first active controller of a new cluster stores its \`min.insync.replicas\` as a dynamic config of the cluster, which overrides all config files.
A node whose file has another value logs a warning with the command that changes the cluster's value.

## Unsupported and unknown keys

- If Samsa cannot honour a key that affects durability, a limit, a policy or the network, it rejects the key and reports the reason.
- Other Kafka keys [without effect](#keys-without-effect) are accepted, and a single warning at startup lists those with non-default values.
- An unknown key in a file or on the command line is rejected, and the error suggests a similar known key if there is one.
  Keys of Kafka's plugins and optional features (\`metrics.…\`, \`share.…\`, \`remote.…\`) only cause the warning.
- An unknown key in an environment variable only causes a warning.
- After an upgrade, an existing node still starts with values that its earlier release accepted and the new release rejects.
  It replaces invalid values with the defaults, and logs a warning at every startup.

`

type Table = Readonly<Record<string, ConfigDefinition>>

const scopes = {
  'read-only': '',
  'per-broker': '*Dynamic, but only per broker.*',
  'cluster-wide': '*Dynamic.*',
} as const

const brokerTables: readonly (readonly [string, Table])[] = [
  ['Nodes, quorum and network', networkConfigs],
  ['Topics and logs', logConfigs],
  ['Samsa-specific settings', samsaConfigs],
  ['Replication and quotas', replicationConfigs],
  ['Group coordinator', groupConfigs],
  ['Share groups', shareConfigs],
  ['Transactions', transactionConfigs],
  ['TLS', tlsConfigs],
  ['SASL authentication', saslConfigs],
  ['Authorization', securityConfigs],
]

/** Returns the Markdown text of the page. */
export function configurationPage(): string {
  const sections = [
    topicSection(),
    groupSection(),
    ...brokerTables.map(([title, table]) => brokerSection(title, table)),
    withoutEffect(),
  ]
  return `${introduction}${sections.join('\n')}`
}

function topicSection(): string {
  const rows = effective(topicConfigs).map(([name, definition]) => {
    const synonyms = ((topicSynonyms as Record<string, readonly { readonly name: string }[]>)[name] ?? [])
      .map((synonym) => code(synonym.name))
      .join(', ')
    return [code(name), formatValues(definition), formatDefault(definition), synonyms, definition.doc]
  })
  return section(
    'Topics',
    'These keys are set per topic, and changes take effect immediately.\nA topic that does not set a key uses the corresponding broker key, if there is one.\nA broker key that is not listed separately below is dynamic, and has the same values and default.',
    ['key', 'values', 'default', 'broker key', 'description'],
    rows,
  )
}

function groupSection(): string {
  const rows = effective(groupOverrides).map(([name, definition]) => [
    code(name),
    formatValues(definition),
    isBrokerConfig(`group.${name}`) ? code(`group.${name}`) : formatDefault(definition),
    definition.doc,
  ])
  const text =
    'These keys are set per group, and changes need no restart.\nIf the default is a broker key, the matching broker keys with `min` and `max` define the allowed range.'
  return section('Groups', text, ['key', 'values', 'default', 'description'], rows)
}

/** Whether the row of a topic config fully describes this broker config. */
const isOnlyTopicDefault = ({ doc, scope }: ConfigDefinition): boolean =>
  scope === 'cluster-wide' && /^Default for the topic config [\w.]+\.$/.test(doc)

function brokerSection(title: string, table: Table): string {
  const rows = effective(table)
    .filter(([, definition]) => !isOnlyTopicDefault(definition))
    .map(([name, definition]) => [
      code(name),
      formatValues(definition),
      formatDefault(definition),
      `${definition.doc} ${scopes[definition.scope]}`.trim(),
    ])
  return section(`Brokers: ${title}`, undefined, ['key', 'values', 'default', 'description'], rows)
}

function withoutEffect(): string {
  const text = `Samsa recognizes these keys so that Kafka's config files and tools work.
A node handles requests on one thread, has its own index format, stores the metadata log in \`log.dir\`, and uses the operating system's socket buffer sizes.
The listener in \`controller.listener.names\` determines the security protocol between brokers.`
  const reasons: readonly (readonly [ConfigEffect, string])[] = [
    ['refused', 'Only the default value is accepted.'],
    ['planned', 'The feature is not implemented.'],
    ['none', 'The key has no meaning in Samsa.'],
  ]
  const namesIn = (table: Table, wanted: ConfigEffect): string =>
    sorted(table)
      .flatMap(([name, { effect }]) => (effect === wanted ? [code(name)] : []))
      .join(', ')
  const rows = reasons.map(([effect, reason]) => [
    reason,
    namesIn(topicConfigs, effect),
    namesIn(brokerConfigs, effect),
  ])
  return section('Keys without effect', text, ['status', 'topic keys', 'broker keys'], rows)
}

function section(
  title: string,
  text: string | undefined,
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  const table = [line(columns), `|${'---|'.repeat(columns.length)}`, ...rows.map(line)].join('\n')
  return `${[`## ${title}`, ...(text === undefined ? [] : [text]), table].join('\n\n')}\n`
}

const effective = (table: Table): (readonly [string, ConfigDefinition])[] =>
  sorted(table).filter(([, { effect }]) => effect === 'full')

const sorted = (table: Table): (readonly [string, ConfigDefinition])[] =>
  Object.entries(table).sort(([a], [b]) => (a < b ? -1 : 1))

const code = (text: string): string => `\`${text}\``

const formatDefault = (definition: ConfigDefinition): string =>
  definition.default === null ? 'not set' : definition.default === '' ? 'empty' : code(definition.default)

/** Formats the type of a config together with its range or its allowed values. */
function formatValues({ type, oneOf, min, max }: ConfigDefinition): string {
  if (oneOf !== undefined) {
    const choices = oneOf.map((choice) => (choice === '' ? 'empty' : code(choice))).join(', ')
    return type === 'list' ? `list of ${choices}` : choices
  }
  if (min === undefined) return type
  return max === undefined ? `${type} ≥ ${min}` : `${type}, ${min} to ${max}`
}
