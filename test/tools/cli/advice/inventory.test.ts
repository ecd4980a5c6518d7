/** Lists every message that suggests a command which deletes, resets or skips, with the test that runs the command. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { effectOf, effects } from '../../../../lib/tools/cli/shared/effects.ts'
import { filesBelow } from '../../../tidy/source-tree.ts'

const [records, clusters] = ['tools/cli/advice/records', 'tools/cli/advice/clusters']

/** For each command, the long test that runs it, and the files in lib/ whose messages name it. */
const suggested: Readonly<Record<string, { readonly test: string; readonly files: readonly string[] }>> = {
  'backup prune': { test: 'tools/backup/failures', files: ['tools/backup/readers.ts'] },
  'cluster decommission': { test: clusters, files: ['common/health/warnings.ts', 'tools/cli/cluster/rebalance.ts'] },
  'cluster finalize-upgrade': {
    test: 'integration/finalize-upgrade',
    files: ['node/server/apis/88-streams-group-heartbeat.ts', 'tools/cli/status/store-notes.ts'],
  },
  'config set topic ${name} cleanup.policy': { test: records, files: ['tools/cli/topic/delete.ts'] },
  'down --wipe': {
    test: clusters,
    files: [
      'tools/cli/chaos/local-run.ts',
      'tools/cli/down/down.ts',
      'tools/cli/up/changed-cluster.ts',
      'tools/cli/up/up.ts',
    ],
  },
  'group delete': { test: 'tools/cli/chaos/remote', files: ['tools/cli/chaos/leftovers.ts'] },
  'group delete-offsets': { test: records, files: ['client/explain/rules/offsets.ts', 'tools/cli/group/reset.ts'] },
  'group reset': {
    test: records,
    files: [
      'client/explain/rules/offsets.ts',
      'client/explain/rules/restarts.ts',
      'tools/backup/restore/groups.ts',
      'tools/cli/consume/consume-group.ts',
      'tools/cli/group/reset-plan.ts',
      'tools/cli/restore/group-offsets.ts',
      'tools/cli/shared/group-failure.ts',
      'tools/cli/up/expiry-warning.ts',
      'tools/connect/lost-offsets.ts',
      'tools/streams/worker/lost-offsets.ts',
    ],
  },
  'leader elect --unclean': { test: clusters, files: ['tools/cli/explain/diagnosis.ts'] },
  'mirror reset': { test: 'tools/mirror/parking', files: ['tools/cli/mirror/advice.ts'] },
  'quorum recover': {
    test: 'integration/wrong-disk',
    files: [
      'common/health/node-conditions.ts',
      'node/quorum/restore.ts',
      'node/start/disk/directory-check.ts',
      'node/start/disk/stay-out.ts',
      'tools/cli/storage/trust.ts',
    ],
  },
  'quorum remove-voter': { test: 'tools/cli/up/cluster', files: ['tools/cli/cluster/cluster.ts'] },
  'reassign cancel': {
    test: 'integration/reassign',
    files: ['tools/cli/cluster/data-movement.ts', 'tools/cli/reassign/reassign.ts'],
  },
  restore: {
    test: 'tools/cli/dump/dump',
    files: [
      'config/topic-configs.ts',
      'tools/backup/starting-point.ts',
      'tools/cli/dump/dump.ts',
      'tools/cli/storage/quarantine.ts',
    ],
  },
  'save --delete': { test: clusters, files: ['tools/cli/save/save.ts', 'tools/cli/save/saved-clusters.ts'] },
  'schema takeover': {
    test: 'tools/cli/schema',
    files: ['node/registry/settings.ts', 'tools/backup/restore/restore.ts', 'tools/cli/mirror/cutover.ts'],
  },
  'stream reset': {
    test: records,
    files: [
      'tools/streams/worker/input-identities.ts',
      'tools/streams/worker/internal-topics.ts',
      'tools/streams/worker/lost-offsets.ts',
      'tools/streams/worker/state-shapes.ts',
    ],
  },
  'stream skip': {
    test: records,
    files: ['client/explain/rules/restarts.ts', 'tools/cli/stream/program-failure.ts', 'tools/streams/core/task.ts'],
  },
  'topic apply': { test: 'tools/cli/topic/apply', files: ['tools/kafka-env/image-variables.ts'] },
  'topic delete': { test: 'tools/cli/chaos/remote', files: ['tools/cli/chaos/leftovers.ts'] },
  'transaction abort': {
    test: records,
    files: [
      'client/admin/offset-holders.ts',
      'client/explain/rules/waiting.ts',
      'tools/cli/transaction/transaction.ts',
      'tools/mirror/cutover.ts',
    ],
  },
  'user password': { test: 'tools/cli/acl/acl', files: ['tools/cli/topic/access.ts', 'tools/cli/user/user.ts'] },
}

/** Commands that discard something although `effectOf` does not say so, or does so only for certain arguments. */
const others = [
  'down --wipe',
  'save --delete',
  'leader elect --unclean',
  'reassign cancel',
  'schema takeover',
  'config set topic ${name} cleanup.policy',
]

t.test('every destructive command in a message is run by a test', (t) => {
  const destructive = Object.keys(effects).filter(
    (name) => name !== 'down' && !name.startsWith('chaos') && effectOf(name, { execute: true }) === 'destroys',
  )
  const sources = filesBelow('lib')
    .filter(
      (path) => /\.tsx?$/.test(path) && !/(flags|command|help|aliases|kafka-tools|advised-commands)\.ts$/.test(path),
    )
    .map((path) => ({ path, code: readFileSync(path, 'utf8').replace(/^\s*(\/?\*|\/\/).*/gm, '') }))
  const actual = [...destructive, ...others].flatMap((name) => {
    const files = sources.filter(({ code }) =>
      code
        .split(`samsa ${name}`)
        .slice(1)
        .some((rest) => !rest.startsWith('-')),
    )
    return files.length === 0 ? [] : [[name, files.map(({ path }) => path.slice('lib/'.length))] as const]
  })
  t.strictSame(
    Object.fromEntries(actual),
    Object.fromEntries(Object.entries(suggested).map(([name, { files }]) => [name, files])),
  )
  for (const [name, { test }] of Object.entries(suggested)) {
    const code = readFileSync(`test/${test}.long.test.ts`, 'utf8').replaceAll("', '", ' ')
    t.ok(code.includes(name.split(' ', 2).join(' ')), `${test} runs "${name}"`)
  }
  t.end()
})
