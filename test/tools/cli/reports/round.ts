/** Prepares the resources of all commands, and establishes and removes a condition. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Test } from 'tap'
import { throwError } from '../../../../lib/client/admin/changes.ts'
import { setGroupPositions } from '../../../../lib/client/admin/group-positions.ts'
import { listReassignments, requestMoves } from '../../../../lib/client/admin/reassignments.ts'
import { createTopics, deleteTopics, describeCluster } from '../../../../lib/client/admin/topics.ts'
import { Producer } from '../../../../lib/client/index.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { clientOf, queryNodes } from '../../../../lib/tools/local-cluster/node-client.ts'
import { commandsWith } from '../../../support/commands.ts'
import { kafkaDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { limitMs, type Row } from './commands.ts'
import { conditions, usualLayout } from './conditions.ts'
import type { Cluster } from '../../../../lib/client/cluster.ts'
import { quorumHealth } from '../../../../lib/tools/cli/shared/cluster-health.ts'

const settings = {
  ...kafkaDetectors,
  'authorizer.class.name': standardAuthorizer,
  'allow.everyone.if.no.acl.found': 'true',
  'auto.leader.rebalance.enable': 'false',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
}

/** Starts the cluster. Node 1 never fails, so the true state is read from it. */
export async function startCluster(t: Pick<Test, 'teardown'>, execute?: Parameters<typeof commandsWith>[1]) {
  const cwd = await temporaryFolder()
  const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
  const { run, output } = commandsWith(() => ({ cwd, env }), execute)
  t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))
  const { nodes } = JSON.parse(
    await output(`up --nodes 4 --port 0 --timeout 120 --json ${setOptions(settings).trim()}`),
  )
  await writeFile(join(cwd, 'string.avsc'), '"string"')
  await output('topic create ledger -p 1 -r 3 -c samsa.deletion.protection=true --timeout 120')
  const registry = (path: string) =>
    until('the registry', async () => {
      const response = await fetch(`http://127.0.0.1:${nodes[0].httpPort}/${path}`)
      return response.status < 500 && response.json()
    })
  return { cwd, env, run, output, registry, first: nodes[0] }
}

/** Creates the resources, and then establishes the condition. */
export async function startRound(
  { output, first }: Awaited<ReturnType<typeof startCluster>>,
  condition: string,
  rows: readonly (Row & { readonly name: string })[],
) {
  const { layout = usualLayout, fault, down = [] } = conditions[condition]
  const client = clientOf([first], limitMs)
  const bootstrapServers = `127.0.0.1:${first.port}`
  const needing = (...kinds: string[]) => rows.flatMap(({ name, needs }) => (kinds.includes(needs) ? name : []))
  const secret = condition === 'hidden' ? ['secret'] : []
  const names = [...needing('topic', 'group'), ...secret]
  const partitionsOf = (topics: string[]) =>
    topics.flatMap((topic) => [0, 1].map((partition) => ({ topic, partition })))
  const shape = {
    partitions: -1,
    replicationFactor: -1,
    assignments: layout,
    configs: { 'min.insync.replicas': '1', 'retention.ms': '-1' },
  }
  throwError(
    await createTopics(
      client,
      names.map((name) => ({ name, ...shape })),
      limitMs,
    ),
  )
  const producers = [new Producer({ bootstrapServers })]
  await Promise.all(
    partitionsOf(names).map(({ topic, partition }) => producers[0].send(topic, { value: 'a', partition })),
  )
  for (const groupId of needing('group'))
    await setGroupPositions(
      client,
      { groupId, isShare: false },
      partitionsOf([groupId, ...secret]).map((partition) => ({ ...partition, offset: 0 })),
      limitMs,
    )
  for (const transactionalId of needing('transaction')) {
    producers.push(new Producer({ bootstrapServers, transactionalId, transactionTimeoutMs: 900_000 }))
    await (await producers.at(-1).beginTransaction()).send('ledger', { value: 'open' })
  }
  for (const { before, name } of rows)
    if (before !== undefined) await output(`${before.replaceAll('@', name)} --timeout 120`)
  if (fault !== undefined) await output(`chaos ${fault} ${down.join(' ')}`)
  if (fault !== undefined)
    await until('the cluster to notice', () => queryNodes([first], limitMs, (own) => hasNoticed(own, down)))
  if (condition === 'moving')
    await requestMoves(
      client,
      partitionsOf(names).map((entry) => ({ ...entry, replicas: [...layout[entry.partition], 3] })),
      limitMs,
    )
  const topicsNow = async () => (await client.retry(limitMs, () => client.metadata(null))).topics
  let isRepaired = false
  const all = down.length > 1 ? undefined : await topicsNow()
  return {
    client,
    down,
    topics: all?.map(({ name }) => name).sort() ?? [...names, ...lasting].sort(),
    partitions: all?.flatMap(({ partitions }) => partitions) ?? [],
    /** Runs commands while the secret topic, if there is one, is hidden. */
    async restricted<T>(work: () => Promise<T>): Promise<T> {
      for (const topic of secret) await output(`acl deny ANONYMOUS to all ${topic} --timeout 120`)
      const result = await work()
      if (secret.length > 0) await output('acl remove ANONYMOUS --timeout 120')
      return result
    },
    async repair() {
      // A node that was unregistered must restart.
      if (isRepaired) return
      isRepaired = true
      if (fault === 'pause') await output('chaos kill 3')
      if (fault !== undefined) await output(`chaos start ${down.join(' ')} --timeout 120`)
      // An unregistered broker is no longer eligible to lead, even where it has the only replica.
      if (condition === 'offline') await output('leader elect --unclean --timeout 120')
      await until(
        'all replicas to be in sync',
        async () =>
          (await listReassignments(client, limitMs)).length === 0 &&
          (await topicsNow()).every(({ partitions }) =>
            partitions.every(({ isr, replicas }) => isr.length === replicas.length),
          ),
      )
    },
    async end() {
      await Promise.allSettled(producers.map((producer) => producer.close()))
      await deleteTopics(
        client,
        (await topicsNow()).flatMap(({ name }) => (lasting.includes(name) ? [] : name)),
        limitMs,
      )
      client.close()
    },
  }
}

/** The topics that all rounds share. */
const lasting = ['__consumer_offsets', '__transaction_state', '_schemas', 'ledger']

/** No report can know about a failure before the cluster does. */
async function hasNoticed(client: Cluster, down: readonly number[]): Promise<boolean> {
  const { kind, liveNodes } = await quorumHealth(client, 'recent', 1000)
  if (down.length > 1) return kind === 'noLeader'
  return liveNodes?.has(3) === false && (await describeCluster(client, limitMs)).brokers[2].fenced
}
