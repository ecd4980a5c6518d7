/** Clients that put load on a cluster. */
import { execFile } from 'node:child_process'
import { resolve } from 'node:path'
import { promisify } from 'node:util'
import { type Latencies, type SteadyLoad, writeSteadily } from './latency.ts'
import type { Leader, Target } from './target.ts'
import { type Amount, type Load, readFast, writeFast } from './throughput.ts'

/** A load generator. The topic must already exist, and all its leaders must be ready. */
export interface LoadClient {
  write(target: Target, load: Load, leaders: readonly Leader[]): Promise<Amount>
  /** Reads what `write` has written. */
  read(target: Target, topic: string, leaders: readonly Leader[], written: Amount): Promise<Amount>
  writeSteadily(target: Target, load: SteadyLoad, leaders: readonly Leader[]): Promise<Latencies>
}

/** The benchmark's minimal client. It uses little CPU time, because it only sends and receives bytes. */
export const ownClient: LoadClient = { write: writeFast, read: readFast, writeSteadily }

const partitionsOf = (leaders: readonly Leader[]): number =>
  leaders.reduce((sum, { partitions }) => sum + partitions.length, 0)

/** Returns a client that runs librdkafka through a Python interpreter with the confluent-kafka package. */
export function librdkafka(python: string): LoadClient {
  const run = async <T>(deed: string, { addresses }: Target, job: object): Promise<T> => {
    const words = [resolve('test/bench/librdkafka.py'), JSON.stringify({ deed, servers: addresses.join(','), ...job })]
    const { stdout } = await promisify(execFile)(python, words, { maxBuffer: 1 << 30 })
    return JSON.parse(stdout) as T
  }
  return {
    write: (target, load, leaders) => run('produce', target, { ...load, partitions: partitionsOf(leaders) }),
    read: (target, topic, leaders, { bytes }) =>
      run('consume', target, { topic, bytes, partitions: partitionsOf(leaders) }),
    writeSteadily: (target, load) => run('latency', target, load),
  }
}
