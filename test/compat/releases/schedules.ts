/** The schedules of faults. Node A is the active controller, and B is the node from which the clients bootstrap. */
import { setTimeout as sleep } from 'node:timers/promises'
import { throwError } from '../../../lib/client/admin/changes.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import { exit, freeze, lossy, type Row } from '../../bench/partial-faults/faults.ts'
import { type Hosts, ids } from '../../bench/partial-faults/hosts.ts'
import { clientOf, type Nodes } from '../../bench/partial-faults/nodes.ts'
import { range } from '../../support/range.ts'
import { seeded } from '../../support/seed.ts'

type Role = 'a' | 'b' | 'c'

export interface Stage extends Readonly<Record<Role, NodeId>> {
  readonly hosts: Hosts
  readonly nodes: Nodes
  readonly seed: number
}

export interface Schedule {
  /** Injects the faults, and resolves once they have ended. */
  readonly play: (stage: Stage) => Promise<unknown>
  /** Whether node 1 is the only voter, and nothing can be written during the fault. */
  readonly losesQuorum?: true
}

const lengthMs: Millis = 20_000

/** Pauses each group of nodes repeatedly and independently of the others. */
const pauses =
  (groups: readonly string[], [minMs, maxMs]: readonly Millis[], gapMs: Millis): Schedule['play'] =>
  ({ nodes, seed, ...stage }) =>
    Promise.all(
      groups.map(async (group, index) => {
        const random = seeded(seed * groups.length + index)
        const signal = (name: NodeJS.Signals) => group.split('').forEach((role) => nodes.signal(stage[role], name))
        for (let leftMs = lengthMs; leftMs > gapMs + minMs;) {
          const [runMs, pauseMs] = [gapMs / 2 + random.below(gapMs), minMs + random.below(maxMs - minMs + 1)]
          await sleep(runMs)
          signal('SIGSTOP')
          await sleep(pauseMs)
          signal('SIGCONT')
          leftMs -= runMs + pauseMs
        }
      }),
    )

const lasting =
  (inject: Row['inject'], node: Role, peer: Role = node, forMs = lengthMs): Schedule['play'] =>
  async (stage) => {
    const end = await inject({ ...stage, node: stage[node], peer: stage[peer] })
    await sleep(forMs)
    stage.hosts.heal()
    if (typeof end === 'function') await end()
  }

const reboot =
  (...roles: readonly Role[]): Schedule['play'] =>
  async ({ nodes, ...stage }) => {
    for (const step of ['kill', 'boot', 'start']) await Promise.all(roles.map((role) => nodes[step](stage[role])))
    await sleep(lengthMs / 2)
  }

/** B survives. C is restarted while there is no controller, so it waits for the quorum. */
async function loseQuorum({ nodes, a, c }: Stage): Promise<void> {
  await Promise.all([nodes.kill(a), nodes.kill(c)])
  await sleep(3000)
  await nodes.start(c)
  await sleep(lengthMs)
  await nodes.start(a)
}

async function createPartitions({ a }: Stage): Promise<void> {
  const client = clientOf(a)
  const topics = range(4).map((at) => ({
    name: `wide-${at}`,
    partitions: 1000,
    replicationFactor: ids.length,
    configs: {},
  }))
  throwError(await createTopics(client, topics, 60_000))
  await sleep(lengthMs / 2)
}

export const schedules: Readonly<Record<string, Schedule>> = {
  'no fault': { play: () => sleep(lengthMs / 2) },
  'B pauses for 3 s': { play: pauses(['b'], [3000, 3000], 3000) },
  'all pause together for 2-3 s': { play: pauses(['abc'], [2000, 3000], 2000) },
  'each pauses for 0.3-1.2 s': { play: pauses(['a', 'b', 'c'], [300, 1200], 2000) },
  'each pauses for 1.5-3 s': { play: pauses(['a', 'b', 'c'], [1500, 3000], 4000) },
  'A is killed': { play: lasting(exit, 'a', 'a', lengthMs / 4) },
  'B reboots': { play: reboot('b') },
  'all reboot': { play: reboot('a', 'b', 'c') },
  'link A-B is cut': { play: lasting(lossy(100), 'a', 'b') },
  'link B-C is cut': { play: lasting(lossy(100), 'b', 'c') },
  'the quorum is lost': { play: loseQuorum, losesQuorum: true },
  '4,000 new partitions': { play: createPartitions },
  "C's file system is frozen": { play: lasting(freeze, 'c') },
}
