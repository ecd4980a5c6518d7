/** Generates docs/configuration.md from the config tables. */
import { controllerOnlyConfigs } from '../../lib/config/controller-configs.ts'
import { groupConfigs } from '../../lib/config/group-configs.ts'
import { groupOverrides } from '../../lib/config/group-overrides.ts'
import type { ConfigDefinition } from '../../lib/config/define.ts'
import { logConfigs } from '../../lib/config/log-configs.ts'
import { networkConfigs } from '../../lib/config/network-configs.ts'
import { replicationConfigs } from '../../lib/config/replication-configs.ts'
import { samsaConfigs } from '../../lib/config/samsa-configs.ts'
import { saslConfigs } from '../../lib/config/sasl-configs.ts'
import { securityConfigs } from '../../lib/config/security-configs.ts'
import { tlsConfigs } from '../../lib/config/tls-configs.ts'
import { topicConfigs, topicSynonyms } from '../../lib/config/topic-configs.ts'
import { transactionConfigs } from '../../lib/config/transaction-configs.ts'

const introduction = `# Configuration

A node uses the same config keys as Kafka's \`server.properties\`.
You can set them in four ways:

| source | example |
|---|---|
| a properties or YAML file | \`samsa node start --config server.properties\` |
| [environment variables](containers.md#environment-variables), which override the file | \`KAFKA_NUM_PARTITIONS=6 samsa node start --kafka-env\` |
| the command line, which overrides both | \`samsa node start --set num.partitions=6\`, \`samsa up --set num.partitions=6\` |
| dynamic configs of a running cluster | \`samsa config set topic orders retention.ms=86400000\`; the other targets are \`group ID\`, \`broker ID\` and \`cluster\` |

The \`server.properties\`, \`broker.properties\` and \`controller.properties\` files that ship with Kafka work unchanged, but files for ZooKeeper mode do not.
Files can be encoded in UTF-8 or UTF-16, with any line endings.
If a key is repeated, a properties file uses the last value, and a YAML file is rejected.
A node reports all config errors together.

The order of precedence is: topic or group config, dynamic config of one broker, dynamic config of the cluster, file or command line, default.
\`samsa config describe\` shows the source of each value.

The **takes effect** column shows when a change applies:

- *After a restart*: the key can be set only in the file or on the command line.
- *Immediately*: the key can also be changed dynamically, for the whole cluster or for one broker.
- *Immediately, per broker*: the key can also be changed dynamically, but only for one broker at a time.

## Keys that take effect on controllers

The active controller decides leader elections and fencing, so set these keys on every controller:

${[...controllerOnlyConfigs].map((name) => `- \`${name}\``).join('\n')}

A dedicated broker logs a warning if it sets one of them, and \`samsa config describe\` adds a note.
Controllers also need \`broker.session.timeout.ms\`, which should have the same value on all nodes.

The first active controller of a new cluster stores its \`min.insync.replicas\` as a dynamic config of the cluster, which overrides all config files.
A node whose file has another value logs a warning with the command that changes the cluster's value.

## Unsupported and unknown keys

- If Samsa cannot honour a key that affects durability, a limit, a policy or the network, it rejects the key and reports the reason.
- Other Kafka keys [without effect](#keys-without-effect) are accepted, and a single warning at startup lists them.
- An unknown key is rejected, and the error suggests the most similar known key.
  Keys of Kafka's plugins and optional features (\`metrics.…\`, \`share.…\`, \`remote.…\`) only cause the warning.
- After an upgrade, an existing node still starts with keys that the new release rejects.
  It uses their default values and logs a warning at every startup.

`

type Table = Readonly<Record<string, ConfigDefinition>>

const scopes = {
  'read-only': 'after a restart',
  'per-broker': 'immediately, per broker',
  'cluster-wide': 'immediately',
} as const
const idle = { none: 'never', planned: 'not yet', refused: 'rejected' } as const

const brokerTables: readonly (readonly [string, Table])[] = [
  ['Nodes, quorum and network', networkConfigs],
  ['Topics and logs', logConfigs],
  ['Samsa-specific settings', samsaConfigs],
  ['Replication and quotas', replicationConfigs],
  ['Group coordinator', groupConfigs],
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
    return [code(name), definition.type, formatDefault(definition), synonyms, meaning(definition)]
  })
  return section(
    'Topics',
    'These keys are set per topic, and changes take effect immediately.\nA topic that does not set a key uses the corresponding broker key.',
    ['key', 'type', 'default', 'broker key', 'description'],
    rows,
  )
}

function groupSection(): string {
  const rows = effective(groupOverrides).map(([name, definition]) => [
    code(name),
    definition.type,
    code(`group.${name}`),
    meaning(definition),
  ])
  const text =
    'These keys are set per group, and changes take effect immediately.\nA group that does not set a key uses the corresponding broker key.\nThe broker keys `group.consumer.min.…` and `group.consumer.max.…` define the allowed range.'
  return section('Groups', text, ['key', 'type', 'broker key', 'description'], rows)
}

function brokerSection(title: string, table: Table): string {
  const rows = effective(table).map(([name, definition]) => [
    code(name),
    definition.type,
    formatDefault(definition),
    scopes[definition.scope],
    meaning(definition),
  ])
  return section(`Brokers: ${title}`, undefined, ['key', 'type', 'default', 'takes effect', 'description'], rows)
}

function withoutEffect(): string {
  const text =
    "Samsa recognizes these keys so that Kafka's config files and tools work.\n*Never*: the key has no meaning in Samsa.\n*Not yet*: the feature is not implemented.\n*Rejected*: only the default value is accepted.\n\nA description that starts with `Kafka:` or `Tiered storage:` first explains what the key does in Apache Kafka."
  const tables = [['topic', topicConfigs] as const, ...brokerTables.map(([, table]) => ['broker', table] as const)]
  const rows = tables.flatMap(([of, table]) =>
    sorted(table).flatMap(([name, definition]) =>
      definition.effect === 'full'
        ? []
        : [[code(name), of, definition.type, formatDefault(definition), idle[definition.effect], meaning(definition)]],
    ),
  )
  return section('Keys without effect', text, ['key', 'level', 'type', 'default', 'takes effect', 'description'], rows)
}

function section(
  title: string,
  text: string | undefined,
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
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

function meaning({ doc, oneOf, min, max }: ConfigDefinition): string {
  const limits = [
    oneOf === undefined ? '' : `One of ${oneOf.map(code).join(', ')}.`,
    min === undefined ? '' : `At least ${min}${max === undefined ? '.' : `, at most ${max}.`}`,
  ]
  return [doc, ...limits]
    .filter((part) => part !== '')
    .join(' ')
    .replaceAll('|', '\\|')
}
