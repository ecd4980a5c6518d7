/**
 * The project's structural rules as data: allowed imports between folders, entry points and size limits.
 * docs/internals/architecture.md explains the reasons.
 */

/** Files for tools that start a node in their own process. Otherwise, tools access a node only through the client. */
const nodeStart = [
  'lib/node/start/disk/copied-data.ts',
  'lib/node/start/process/logger.ts',
  'lib/node/start/start.ts',
  'lib/node/start/types.ts',
]

/** The other folders, or individual files, that each folder may import. Every source folder must be listed here. */
export const mayImport: Readonly<Record<string, readonly string[]>> = {
  bin: ['lib/tools/cli', 'lib/tools/testing/index.ts'],
  raft: ['lib/common'],
  storage: ['lib/common', 'lib/io', 'lib/platform'],
  'lib/platform': [],
  'lib/common': [],
  'lib/io': ['lib/common'],
  'lib/config': ['lib/common'],
  'lib/protocol': ['lib/common'],
  'lib/node/tls': ['lib/common'],
  'lib/node/rpc': ['lib/common', 'lib/io', 'lib/node/tls'],
  'lib/node/metadata': ['lib/common'],
  'lib/node/authorizer': ['lib/common'],
  'lib/node/quotas': ['lib/common', 'lib/node/metadata'],
  'lib/node/controller': [
    'lib/common',
    'lib/config',
    'lib/node/authorizer',
    'lib/node/liveness',
    'lib/node/metadata',
    'lib/node/quotas',
  ],
  'lib/node/replication': ['lib/common'],
  'lib/node/liveness': ['lib/common', 'lib/node/metadata'],
  'lib/node/coordinator': ['lib/common'],
  'lib/node/events': ['lib/common', 'lib/config', 'lib/io', 'lib/node/metadata', 'storage/types.ts'],
  'lib/node/quorum': [
    'lib/common',
    'lib/io',
    'lib/config',
    'raft',
    'lib/node/authorizer',
    'lib/node/controller',
    'lib/node/events',
    'lib/node/liveness',
    'lib/node/metadata',
    'lib/node/quotas',
    'storage',
    'lib/node/rpc',
  ],
  'lib/node/broker': [
    'lib/common',
    'lib/io',
    'lib/config',
    'lib/node/liveness',
    'lib/node/replication',
    'lib/node/coordinator',
    'lib/node/metadata',
    'storage',
    'lib/node/rpc',
    'lib/protocol',
    'lib/node/quorum/types.ts', // only the interface: the broker does not depend on how consensus is reached
  ],
  'lib/node/server': [
    'lib/common',
    'lib/io',
    'lib/node/tls',
    'lib/node/authorizer',
    'lib/node/quotas',
    'lib/config',
    'lib/protocol',
    'lib/node/broker',
    'lib/node/quorum',
    'lib/node/controller',
    'lib/node/events',
    'lib/node/metadata',
    'lib/node/registry',
    'lib/platform/sendfile.ts',
    'storage/types.ts',
    'lib/node/coordinator/transactions/requests.ts',
    'lib/node/coordinator/transactions/transaction.ts',
    'lib/node/coordinator/groups/requests.ts', // group request and response types; the coordinator is behind lib/node/broker
    'lib/node/coordinator/groups/records.ts',
    'lib/node/coordinator/groups/share/requests.ts',
    'lib/node/coordinator/share/state/requests.ts',
    'lib/node/coordinator/share/state/share-state.ts',
    'lib/node/coordinator/share/delivery/delivery-state.ts',
  ],
  'lib/node/registry': [
    'lib/values',
    'lib/common',
    'lib/config',
    'lib/protocol',
    'lib/schema',
    'lib/platform/sandbox.ts',
    'lib/node/metadata',
    'lib/node/broker/fetch/offsets.ts',
    'lib/node/broker/types.ts',
    'lib/node/quorum/types.ts',
  ],
  'lib/values': ['lib/common'],
  'lib/schema': ['lib/common', 'lib/values'],
  'lib/client': [
    'lib/values',
    'lib/common',
    'lib/io/concurrency.ts',
    'lib/io/delay.ts',
    'lib/io/shared-loop.ts',
    'lib/io/turns.ts',
    'lib/protocol',
    'lib/schema',
  ],
  'lib/sql': ['lib/common', 'lib/values'],
  'lib/tools/common': [
    'lib/values',
    'lib/io/concurrency.ts',
    'lib/common',
    'lib/config',
    'lib/schema',
    'lib/client',
    'lib/node/start/process/system-refusal.ts',
  ],
  'lib/tools/reassign': ['lib/common', 'lib/config', 'lib/client', 'lib/tools/common'],
  'lib/tools/access': [
    'lib/common',
    'lib/io/concurrency.ts',
    'lib/client',
    'lib/tools/common',
    'lib/tools/topic-changes/current-metadata.ts',
  ],
  'lib/tools/topics-file': [
    'lib/common',
    'lib/client',
    'lib/tools/common',
    'lib/tools/access',
    'lib/tools/topic-changes',
  ],
  'lib/tools/topic-changes': [
    'lib/common',
    'lib/io/delay.ts',
    'lib/config',
    'lib/client',
    'lib/tools/common',
    'lib/tools/reassign',
  ],
  'lib/tools/local-cluster': [
    'lib/common',
    'lib/platform',
    'lib/config',
    'lib/client',
    'lib/tools/common',
    'lib/node/start/process/garbage-collection.ts', // flags of the processes that it starts
    'lib/node/start/process/thread-pool.ts',
    'lib/node/start/disk/saved-periods.ts', // a file that it writes for its nodes
    'lib/node/start/types.ts',
  ],
  'lib/tools/chaos': [
    'lib/values',
    'lib/common',
    'lib/io/delay.ts',
    'lib/schema',
    'lib/protocol',
    'lib/client',
    'lib/tools/common',
  ],
  'lib/tools/local-chaos': [
    'lib/common',
    'lib/platform',
    'lib/client',
    'lib/tools/common',
    'lib/tools/chaos',
    'lib/tools/local-cluster',
  ],
  'lib/tools/dump': [
    'lib/common',
    'lib/platform/durable-files.ts',
    'lib/client',
    'lib/tools/common',
    'lib/tools/topics-file',
  ],
  'lib/tools/kafka-env': ['lib/common', 'lib/config'],
  'lib/tools/backup': ['lib/common', 'lib/io', 'lib/platform', 'lib/protocol', 'lib/client', 'lib/tools/common'],
  'lib/tools/mirror': [
    'lib/common',
    'lib/io',
    'lib/protocol',
    'lib/client',
    'lib/tools/common',
    'lib/tools/backup/restore/records.ts',
    'lib/tools/backup/restore/topics.ts',
  ],
  'lib/tools/topic-copy': [
    'lib/common',
    'lib/io/concurrency.ts',
    'lib/config',
    'lib/protocol',
    'lib/client',
    'lib/tools/common',
    'lib/tools/mirror/read-log.ts',
    'lib/tools/mirror/route.ts',
  ],
  'lib/tools/redrive': ['lib/common', 'lib/protocol', 'lib/client', 'lib/tools/common'],
  'lib/web/http': [
    'lib/values',
    'lib/common',
    'lib/io',
    'lib/config',
    'lib/client',
    'lib/schema',
    'lib/sql',
    'lib/platform/sandbox.ts',
  ],
  'lib/tools/connect': [
    'lib/values',
    'lib/common',
    'lib/platform/durable-files.ts',
    'lib/io/delay.ts',
    'lib/schema',
    'lib/config',
    'lib/client',
    'lib/web/http/failure.ts', // its REST API shares the HTTP server's request guard and limits
    'lib/web/http/guard.ts',
    'lib/web/http/input.ts',
  ],
  'lib/web/page': [
    'lib/web/http', // types of the API responses
    'lib/client',
    'lib/common/acls.ts',
    'lib/common/chaos-charts.ts',
    'lib/common/client-rejections.ts',
    'lib/common/config-value.ts',
    'lib/common/fault-table.ts',
    'lib/common/fault-text.ts',
    'lib/common/health/assessment.ts',
    'lib/common/health/node-conditions.ts',
    'lib/common/health/problem.ts',
    'lib/common/metadata-events.ts',
    'lib/common/printable.ts',
    'lib/common/quantities.ts',
    'lib/common/quarantine-text.ts',
    'lib/common/topic-names.ts',
    'lib/common/traffic.ts',
  ],
  'lib/tools/sql': [
    'lib/values',
    'lib/common',
    'lib/sql',
    ...[
      'failures',
      'graph',
      'memory-state',
      'state-format',
      'task',
      'task-time',
      'types',
      'warnings',
      'window-grid',
    ].map((name) => `lib/tools/streams/core/${name}.ts`),
    'lib/tools/streams/plan.ts',
  ],
  'lib/tools/streams': [
    'lib/values',
    'lib/sql/syntax.ts',
    'lib/tools/sql/continuous/persistent.ts', // `sql()` creates programs from statements
    'lib/common',
    'lib/client',
    'lib/protocol/murmur2.ts',
    'lib/platform/durable-files.ts',
    'storage/leveldb/database.ts', // state on disk
    'storage/types.ts',
  ],
  'lib/node/membership': [
    'lib/common',
    'lib/config',
    'lib/io',
    'lib/node/broker',
    'lib/node/controller',
    'lib/node/liveness',
    'lib/node/metadata',
    'lib/node/quorum',
    'lib/node/rpc',
    'lib/node/server',
    'storage/types.ts',
  ],
  'lib/node/relay': [
    'lib/common',
    'lib/io',
    'lib/node/broker',
    'lib/node/membership',
    'lib/node/quorum',
    'lib/node/rpc',
    'lib/node/server',
  ],
  'lib/node/security': [
    'lib/client',
    'lib/common',
    'lib/config',
    'lib/node/authorizer',
    'lib/node/rpc',
    'lib/node/server',
    'lib/node/tls',
  ],
  'lib/node/start': [
    'lib/node/membership',
    'lib/node/relay',
    'lib/node/security',
    'lib/common',
    'lib/io',
    'lib/platform',
    'lib/node/tls',
    'lib/node/authorizer',
    'lib/node/quotas',
    'lib/config',
    'lib/protocol',
    'lib/node/rpc',
    'lib/node/metadata',
    'lib/node/events',
    'lib/node/controller',
    'lib/node/liveness',
    'lib/node/replication',
    'lib/node/coordinator',
    'lib/node/quorum',
    'lib/node/broker',
    'lib/node/server',
    'lib/client',
    'lib/web/http/listener.ts', // a node hosts the HTTP server, which reaches the cluster as a client
    'lib/web/http/server.ts',
    'lib/web/http/types.ts',
    'raft',
    'storage',
  ],
  'lib/tools/testing': [
    'lib/common',
    'lib/io/delay.ts',
    'lib/platform',
    'lib/config',
    'lib/protocol',
    // The CLI is excluded, because a library has no flags and prints nothing.
    'lib/tools/common',
    'lib/tools/topics-file',
    'lib/tools/topic-changes',
    'lib/tools/local-cluster',
    'lib/tools/chaos',
    ...nodeStart,
    'lib/io/later.ts',
    'lib/node/server/handler.ts', // errors that a test injects
    'lib/node/membership/quorum-wait.ts',
    'storage/memory-disk.ts',
  ],
  'lib/tools/cli': [
    'lib/values',
    'lib/common',
    'lib/io/delay.ts',
    'lib/schema',
    'lib/platform',
    'lib/config',
    'lib/client',
    'lib/tools/common',
    'lib/tools/reassign',
    'lib/tools/access',
    'lib/tools/topics-file',
    'lib/tools/topic-changes',
    'lib/tools/local-cluster',
    'lib/tools/backup',
    'lib/tools/mirror',
    'lib/tools/redrive',
    'lib/tools/topic-copy',
    'lib/tools/connect',
    'lib/tools/chaos',
    'lib/tools/local-chaos',
    'lib/tools/dump',
    'lib/tools/kafka-env',
    'lib/sql',
    'lib/tools/sql',
    'lib/tools/streams',
    ...nodeStart,
    'lib/node/start/process/garbage-collection.ts',
    'lib/node/start/process/thread-pool.ts',
    'lib/node/start/process/log-file.ts',
    'lib/node/start/disk/stopped-node.ts', // reads the data directory of a stopped node
    'lib/node/start/disk/stopped-events.ts',
    'lib/node/broker/divergence/quarantined-logs.ts',
    'lib/node/start/disk/quorum-recovery.ts',
    'lib/node/start/process/system-refusal.ts',
    'lib/node/registry/schema-jobs.ts', // the jobs of `samsa --sandbox`
    'lib/web/http/jobs.ts',
    'lib/web/http/app-server.ts', // `samsa http` runs as a separate process for any cluster
    'lib/web/http/listener.ts',
    'lib/web/http/types.ts',
    'lib/web/http/server.ts',
  ],
}

/** Additional folders from which only types may be imported. The coordinators use the request types of the schemas. */
export const mayImportTypes: Readonly<Record<string, readonly string[]>> = {
  'lib/node/coordinator': ['lib/protocol'],
  'lib/sql': ['lib/client', 'lib/schema'], // the records that expressions are evaluated on
}

/** Files that `samsa --help` must not load, so that it stays fast. Commands import their code when they run. */
export const loadedLate: readonly string[] = ['lib/client/cluster.ts']

/** The modules that users of the package import. */
export const publicEntryPoint = /^lib\/(client|tools\/streams|tools\/testing)\/index\.ts$/

/** Maximum length of a comment line, in characters. */
export const widestComment = 120

/** Maximum number of lines in a file. */
export const longestFile = 500

/** Maximum number of lines in a function. */
export const longestFunction = { sources: 70, tests: 120 } as const

/** Index files that list the exports of neighbouring files. No other file may re-export. */
export const registries: readonly string[] = [
  'lib/protocol/schemas/index.ts',
  'lib/client/index.ts',
  'lib/tools/streams/index.ts',
]

/** Entry points, which no other file needs to import. */
export const entries: readonly RegExp[] = [
  /^bin\/runtime\/(program|cached-start|cached-testing|real-timer-promises)\.ts$/,
  /^lib\/node\/start\/process\/codec-thread\.ts$/,
  /^lib\/platform\/watchdog\/watchdog-program\.ts$/,
  /\.test\.ts$/,
  /\.bench\.ts$/,
  /^test\/.*\.fixture\.ts$/,
  /^test\/cluster-simulation\/modules\//, // the bundler substitutes them for Node.js modules
  /^test\/support\/error-domain\.ts$/, // the bundler substitutes it for a dependency of tap
  /^test\/support\/runner\/tap\.ts$/, // the bundler substitutes it for tap
  publicEntryPoint,
  /^lib\/web\/page\/(main\.tsx|report\/report\.ts)$/,
]

/** Text that no project file may contain. The patterns are split so that they do not match this file. */
export const forbiddenWords: readonly { readonly pattern: RegExp; readonly why: string }[] = [
  { pattern: new RegExp('/wo' + 'rk/'), why: 'contains a machine-specific path' },
  {
    pattern: new RegExp('/ho' + 'me/[a-z]|/Us' + 'ers/[a-z]|/ro' + 'ot/[a-z]'),
    why: 'contains a machine-specific path',
  },
  {
    pattern: new RegExp('registry\\.np' + 'mjs|npm' + 'mirror|artifact' + 'ory', 'i'),
    why: 'contains the host name of a package registry',
  },
  {
    pattern: new RegExp('"reso' + 'lved": "http'),
    why: 'contains the host name of a package registry; set omit-lockfile-registry-resolved in .npmrc',
  },
  { pattern: new RegExp('@ts-' + '(ignore|nocheck)'), why: 'suppresses type errors; fix the type instead' },
]

/** Words that are too generic for the name of a file or a declaration. */
export const emptyNames = /(helper|util|manager)s?(?![a-z])/i
