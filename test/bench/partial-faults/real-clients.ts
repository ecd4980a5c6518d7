/**
 * Runs every kind of operation with the Java client or librdkafka. A program gets the addresses, a topic, and four keys
 * for each node. It declares each lane as "OPERATION<tab>LANE", prints "started", and then repeats a lane's line with a
 * timestamp for each success, and the time for which it then sleeps, which is not a pause.
 */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Millis } from '../../../lib/common/ids.ts'
import { partitionOfKey } from '../../../lib/common/partition-of-key.ts'
import { findCoordinator } from '../../../lib/protocol/schemas/10-find-coordinator.ts'
import { until } from '../../support/waiting.ts'
import { ids } from './hosts.ts'
import { bootstrap, clientOf } from './nodes.ts'

/** The longest pause of an operation. It is stuck if that pause still lasted at the end. */
export interface Pause {
  readonly ms: Millis
  readonly isStuck: boolean
}

/** Returns, for each node, a transactional id and three group ids that it coordinates, in different partitions. */
async function keysByNode(prefix: string): Promise<readonly string[]> {
  const client = clientOf(...ids)
  const leadersOf = (topic: string, keyType: number) =>
    until(`${topic} has leaders on all nodes`, async () => {
      await (await client.anyBroker()).request(findCoordinator, { key: prefix, keyType }, { maxVersion: 3 })
      const leaders = (await client.metadata([topic])).topics[0]?.partitions.map(({ leader }) => leader)
      return ids.every((id) => leaders?.includes(id)) ? leaders : undefined
    })
  const [groups, transactions] = [await leadersOf('__consumer_offsets', 0), await leadersOf('__transaction_state', 1)]
  client.close()
  const keyOn = (leaders: readonly number[], id: number, slot: number): string => {
    const partition = leaders.flatMap((leader, at) => (leader === id ? at : []))[slot]
    const keys = Array.from({ length: 10_000 }, (_, number) => `${prefix}-key-${number}`)
    return keys.find((key) => partitionOfKey(key, leaders.length) === partition) ?? prefix
  }
  return ids.map((id) => [keyOn(transactions, id, 0), ...[0, 1, 2].map((slot) => keyOn(groups, id, slot))].join())
}

/** Resolves once every lane has succeeded. The caller must call `stop`. */
export async function startOperations([program = '', ...args]: readonly string[], topic: string, showsErrors: boolean) {
  const all = [...args, bootstrap, topic, ...(await keysByNode(topic))]
  const child = spawn(program, all, { stdio: ['pipe', 'pipe', showsErrors ? 'inherit' : 'ignore'] })
  const lanes = new Map<string, { readonly operation: string; readonly successes: { at: Millis; nextAt: Millis }[] }>()
  let hasStarted = false
  createInterface(child.stdout).on('line', (line) => {
    const [operation = '', name, time, idleMs] = line.split('\t')
    if (name === undefined) hasStarted ||= line === 'started'
    else if (time === undefined) lanes.set(operation + name, { operation, successes: [] })
    else lanes.get(operation + name)?.successes.push({ at: Number(time), nextAt: Number(time) + Number(idleMs) })
  })
  const requireRunning = (): void => {
    const ending = child.exitCode ?? child.signalCode
    if (ending !== null) throw new Error(`${program} has exited with ${ending}. --logs shows its errors.`)
  }
  const isReady = (): boolean => {
    requireRunning()
    return hasStarted && [...lanes.values()].every(({ successes }) => successes.length > 0)
  }
  await until(`every operation of ${program} succeeds`, isReady, 180_000)
  return {
    stop: () => void child.kill('SIGKILL'),
    /** Returns the worst lane of each operation between two wall-clock times. */
    pauses(from: Millis, to: Millis): ReadonlyMap<string, Pause> {
      requireRunning()
      const worst = new Map<string, Pause>()
      for (const { operation, successes } of lanes.values()) {
        const waits = successes.map(
          ({ nextAt }, i) => Math.min(successes[i + 1]?.at ?? to, to) - Math.max(nextAt, from),
        )
        const ms = Math.max(0, ...waits)
        const isStuck = waits.at(-1) === ms
        if (ms >= (worst.get(operation)?.ms ?? 0)) worst.set(operation, { ms, isStuck })
      }
      return worst
    },
  }
}
