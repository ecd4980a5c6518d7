/** Clients that put load on a cluster. */
import { execFile } from 'node:child_process'
import { resolve } from 'node:path'
import { promisify } from 'node:util'
import { type Latencies, type SteadyLoad, writeSteadily } from './latency.ts'
import type { Leader, Target } from './target.ts'
import {
  type Amount,
  type Load,
  readFast,
  type RoundTrips,
  type SerialLoad,
  writeFast,
  writeOneAtATime,
} from './throughput.ts'

/** A load generator for throughput. The topic must already exist, and all its leaders must be ready. */
export interface BulkClient {
  readonly name: string
  write(target: Target, load: Load, leaders: readonly Leader[]): Promise<Amount>
  /** Reads what `write` has written. */
  read(target: Target, topic: string, leaders: readonly Leader[], written: Amount): Promise<Amount>
}

/** A load generator for all workloads. */
export interface LoadClient extends BulkClient {
  writeOneAtATime(target: Target, load: SerialLoad, leaders: readonly Leader[]): Promise<RoundTrips>
  writeSteadily(target: Target, load: SteadyLoad, leaders: readonly Leader[]): Promise<Latencies>
}

/** A Java program that prints one line of JSON for each line of its input. */
export interface JavaProgram {
  run(...job: readonly (string | number)[]): Promise<Record<string, number>>
  end(): void
}

/** The benchmark's minimal client. It uses little CPU time, because it only sends and receives bytes. */
export const ownClient: LoadClient = {
  name: 'minimal client',
  write: writeFast,
  read: readFast,
  writeOneAtATime,
  writeSteadily,
}

export const partitionsOf = (leaders: readonly Leader[]): number =>
  leaders.reduce((sum, { partitions }) => sum + partitions.length, 0)

/** Returns a client that runs librdkafka through a Python interpreter with the confluent-kafka package. */
export function librdkafka(python: string): LoadClient {
  const run = async <T>(deed: string, { addresses, clientSettings }: Target, job: object): Promise<T> => {
    const description = JSON.stringify({ deed, servers: addresses.join(','), settings: clientSettings, ...job })
    const words = [resolve('test/bench/librdkafka.py'), description]
    const { stdout } = await promisify(execFile)(python, words, { maxBuffer: 1 << 30 })
    return JSON.parse(stdout) as T
  }
  return {
    name: 'librdkafka',
    writeOneAtATime: (target, load) => run('round_trips', target, load),
    write: (target, load, leaders) => run('produce', target, { ...load, partitions: partitionsOf(leaders) }),
    read: (target, topic, leaders, { bytes }) =>
      run('consume', target, { topic, bytes, partitions: partitionsOf(leaders) }),
    writeSteadily: (target, load) => run('latency', target, load),
  }
}
