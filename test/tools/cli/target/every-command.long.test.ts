/** Tries every command with conflicting clusters, a read-only profile and closed output. */
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import t from 'tap'
import { effects } from '../../../../lib/tools/cli/shared/effects.ts'
import { startChild } from '../../../support/children.ts'
import { checkCases } from '../../../support/combinations.ts'
import { allCommands } from '../shared/command-tree.ts'
import { twoClusters } from './two-clusters.ts'
import { mkdir, writeFile } from 'node:fs/promises'

const list = (text: string): string[] => text.trim().split(/,\s*/)

/** The commands that select a cluster, by effect. A command with further words is tried with and without them. */
const expected = {
  reads: list(`
    status, clients, consume, sql, events, watch, explain, dump, lag, redrive, acl list, backup create, cluster describe,
    cluster safe-to-stop, config describe, debug bundle, group list, group describe, group members, group lag,
    group reset, log dump, log verify, quorum describe, quota list, reassign plan, reassign status, schema list,
    schema show, schema check, storage dump, storage verify, storage quarantine list,
    storage quarantine remove, stream status, stream state, stream reset, topic list, topic describe, topic export,
    transaction list, transaction describe, user list, topic delete --dry-run, mirror run --to=127.0.0.1:1,
    mirror status, wait healthy, wait topic, wait group, wait reassignment`),
  changes: list(`
    produce, http, mirror run, mirror cutover,
    consume --group=g, consume --share-group=g, redrive --execute, acl allow, acl deny,
    cluster maintenance enable, cluster maintenance disable, cluster rebalance, cluster enable-share-groups, config set,
    config unset, connect run, leader elect, quorum add-voter, quorum transfer, quota set, reassign execute,
    reassign cancel, reassign status --throttle=1M, schema register, schema set, schema takeover, stream run,
    topic create, topic alter, topic copy, user create, user create --generate`),
  destroys: list(`
    mirror reset,
    restore, acl remove, cluster decommission, cluster unregister, cluster finalize-upgrade, config set retention.ms=1,
    config unset samsa.deletion.protection, group delete, group delete-offsets, group reset --execute,
    leader elect --unclean, quorum remove-voter, quota remove, schema delete, storage quarantine remove --execute,
    stream reset --execute, topic delete, topic empty, topic apply, topic alter --config=cleanup.policy=delete,
    stream skip, transaction abort, user password, user password --generate, user delete`),
}
const declared = Object.values(expected).flat()
const lines = allCommands().flatMap(({ name, words, has }) =>
  [name, ...declared.filter((line) => line.startsWith(`${name} `))].map((line) => ({
    line,
    words: [...words, ...line.slice(name.length).split(' ').slice(1)],
    // Only a flag selects the cluster of a chaos run, as chaos/remote.long.test.ts shows.
    selectsCluster: has('--bootstrap') && !['profile create', 'chaos run'].includes(name),
  })),
)

const { cwd, dir, env, run, output, local, remote } = await twoClusters(t)
const finished = 42
/** The exit codes of the handlers that check the cluster themselves. The worker exits because its port is in use. */
const realHandlers = { status: 0, 'connect run': 1 }

async function runAll(
  chosen: typeof lines,
  flags: readonly string[],
  stdout: 'open' | 'closed',
  { folder = '.', variables = { SAMSA_BOOTSTRAP: remote.bootstrap } } = {},
) {
  const fixture = resolve('dist-test/tools/cli/target/probed-commands.fixture.js')
  const child = await startChild(process.execPath, [fixture, ...(stdout === 'open' ? Object.keys(realHandlers) : [])], {
    cwd: resolve(cwd, folder),
    env: { ...process.env, ...env, ...variables },
  })
  if (stdout === 'closed') child.process.stdout.destroy()
  const port = `--port=${local.nodes[0].port}`
  child.process.stdin.end(
    JSON.stringify(chosen.map(({ line, words }) => [...words, ...flags, ...(line === 'connect run' ? [port] : [])])),
  )
  await child.ended
  const outcomes = JSON.parse(child.stderr())
  return Object.fromEntries(chosen.map(({ line }, index) => [line, { line, ...outcomes[index] }]))
}

const selecting = lines.filter(({ selectsCluster }) => selectsCluster)
const runSelecting = (...flags: string[]) => runAll(selecting, [...flags, '--timeout=120'], 'open')

t.test('every command declares its effect', async (t) => {
  t.strictSame(
    Object.keys(effects).sort(),
    allCommands()
      .map(({ name }) => name)
      .sort(),
  )
  t.strictSame(selecting.map(({ line }) => line).sort(), declared.toSorted())
})

for (const [title, path, named] of [
  ['another cluster', dir, `names the cluster at ${local.bootstrap}`],
  ['no cluster', 'misspelled', 'has no cluster'],
])
  t.test(`if --dir has ${title}, a destructive command refuses, and any other warns`, async (t) => {
    const used = `the cluster at ${remote.bootstrap} (from SAMSA_BOOTSTRAP).`
    await checkCases(t, await runSelecting('--dir', path), ({ line, code, stderr }) => {
      // A stream application may use any directory for its state.
      if (line.startsWith('stream ') && path !== dir) return assert.equal(code, finished)
      const warning =
        line === 'status' && path === dir
          ? `SAMSA_BOOTSTRAP names the cluster at ${remote.bootstrap}, but this command uses the cluster in ${dir}.`
          : `--dir ${path} ${named}, but this command uses ${used}`
      assert.deepEqual(
        { code, message: stderr.split('\n')[0] },
        expected.destroys.includes(line)
          ? { code: 2, message: `samsa: --dir ${path} ${named}, but this command would use ${used}` }
          : { code: realHandlers[line] ?? finished, message: `samsa: warning: ${warning}` },
      )
    })
  })

t.test('a read-only profile allows only the commands that read, and the server that enforces it', async (t) => {
  await output(`profile create guarded -b ${remote.bootstrap} --read-only`)
  await checkCases(t, await runSelecting('--profile', 'guarded'), ({ line, code }) =>
    assert.equal(code, [...expected.reads, 'http'].includes(line) ? (realHandlers[line] ?? finished) : 4),
  )
})

t.test('a destructive command names its cluster', async (t) => {
  const confirmation = `Used the cluster at ${remote.bootstrap} (from SAMSA_BOOTSTRAP).\n`
  const outcomes = Object.values(await runSelecting())
  t.strictSame(
    outcomes.flatMap(({ line, stderr }) => (stderr === confirmation ? line : [])).sort(),
    expected.destroys.toSorted(),
  )
})

t.test('with closed output, only a command that prints data stops early with exit code 0', async (t) => {
  const succeeding = list(
    'consume, sql, events, watch, logs, top, lag, group lag, dump, storage dump, log dump, storage quarantine export, stream state',
  )
  const failing = list(`consume --group=g, consume --share-group=g, stream run, connect run,
    user create --generate, user password --generate`)
  await checkCases(t, await runAll(lines, [], 'closed'), ({ line, code, stderr }) =>
    assert.equal(code, succeeding.includes(line) ? 0 : failing.includes(line) ? 1 : finished, `${code}: ${stderr}`),
  )
})

t.test('after its cluster was removed, a folder destroys only in a cluster that is named', async (t) => {
  await mkdir(resolve(cwd, 'wiped/below'), { recursive: true })
  await mkdir(resolve(cwd, 'project/wiped'))
  await writeFile(resolve(cwd, 'wiped/client'), 'security.protocol=PLAINTEXT')
  for (const folder of ['wiped', 'project/wiped'])
    for (const line of ['up --nodes 1 --port 0 --no-wait', 'down --wipe --grace 1'])
      t.equal((await run(line, {}, folder)).code, 0)
  await output(`profile create far -b ${remote.bootstrap}`)
  const destructive = selecting.filter(({ line }) => expected.destroys.includes(line))
  const withoutStreams = destructive.filter(({ line }) => !line.startsWith('stream '))
  const onDisks = lines.filter(({ line }) => line.startsWith('chaos ') && effects[line] === 'destroys')
  const ways = {
    'the default address': { code: 2 },
    'the default address, in a subfolder': { folder: 'wiped/below', code: 2 },
    'the default address, with --command-config': { flags: ['--command-config=client'], current: 'far', code: 2 },
    'the default address, with SAMSA_COMMAND_CONFIG': { variables: { SAMSA_COMMAND_CONFIG: 'client' }, code: 2 },
    'the removed cluster in SAMSA_DIR': { folder: '.', variables: { SAMSA_DIR: 'wiped/.samsa' }, code: 2 },
    'the removed cluster in --dir': { flags: ['--dir=.samsa'], code: 2 },
    'the removed cluster in --dir, from outside': {
      folder: '.',
      flags: ['--dir=wiped/.samsa'],
      chosen: withoutStreams,
      code: 2,
    },
    'the current profile': { current: 'far', code: 2 },
    "a parent's cluster": { folder: 'project/wiped', chosen: [...destructive, ...onDisks], code: 2 },
    '--bootstrap': { flags: ['-b', remote.bootstrap] },
    '--profile': { flags: ['--profile=far'] },
    '--dir': { flags: ['--dir', dir], chosen: [...destructive, ...onDisks] },
    SAMSA_BOOTSTRAP: { variables: { SAMSA_BOOTSTRAP: remote.bootstrap } },
    SAMSA_PROFILE: { variables: { SAMSA_PROFILE: 'far' } },
    SAMSA_DIR: { variables: { SAMSA_DIR: dir } },
    "the folder's own cluster": { folder: 'project' },
  }
  for (const [way, options] of Object.entries(ways)) {
    const {
      folder = 'wiped',
      flags = [],
      variables = {},
      current = '--none',
      chosen = destructive,
      code = finished,
    } = options
    await output(`profile use ${current}`)
    const outcomes = Object.values(await runAll(chosen, flags, 'open', { folder, variables }))
    t.strictSame(
      outcomes.filter((outcome) => outcome.code !== code),
      [],
      way,
    )
  }
  await run('profile use --forget-local', {}, 'project/wiped')
  t.equal((await run('topic empty local', {}, 'project/wiped')).code, 0)
})
