/** One node for the storage benchmarks, with exact control over its batches, and with its counters from /proc. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type BatchOptions, buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import {
  type NodeOptions,
  type NodeProcess,
  samsa,
  startNodeProcess,
  temporaryFolder,
} from '../../support/node-process.ts'
import { stdoutOf } from '../../support/children.ts'
import { createTopic, ResponseError } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'

/** Makes a node report its heap, and the most CPU time between two timers since the last report, on SIGUSR2. */
const reporter = `
const fs = require('node:fs')
const cpu = () => fs.readFileSync('/proc/self/schedstat', 'latin1').split(' ')[0] / 1e6
let last, timer, stallMs = 0
process.on('SIGUSR2', () => {
  globalThis.gc?.()
  globalThis.gc?.()
  fs.writeFileSync(__dirname + '/report', JSON.stringify({ heap: process.memoryUsage().heapUsed, stallMs }))
  ;[last, stallMs] = [cpu(), 0]
  timer ??= setInterval(() => (stallMs = Math.max(stallMs, -last + (last = cpu()))), 10).unref()
})`

/** A batch of one record. */
export const batchOf = (
  value: Buffer | number | null,
  key?: string,
  options?: BatchOptions,
  timestamp = Date.now(),
): Buffer =>
  buildBatch(
    [
      {
        key: key === undefined ? null : Buffer.from(key),
        value: typeof value === 'number' ? Buffer.alloc(value, 'x') : value,
        timestamp,
      },
    ],
    options,
  )

export const times = (count: number, batch: Buffer) => new Array<Buffer>(count).fill(batch)
export const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(0)} MB`
export const secondsSince = (begun: number) => `${((performance.now() - begun) / 1000).toFixed(1)} s`

/** For each topic, one batch for each of its first partitions, or the batches by partition. */
export type Batches = Readonly<Record<string, readonly Buffer[] | ReadonlyMap<number, Buffer>>>

export class Probe {
  node!: NodeProcess
  wire!: Wire
  readonly folder: string
  #options: NodeOptions

  private constructor(folder: string, options: NodeOptions) {
    this.folder = folder
    const nodeArgs = [...(options.nodeArgs ?? []), '--require', join(folder, 'reporter.cjs')]
    this.#options = { dataDir: join(folder, 'disk', 'node'), program: resolve('bin/samsa.cjs'), ...options, nodeArgs }
  }

  /** Runs `work` with a new node. `diskMegabytes` gives the node a tmpfs, which needs root. */
  static async with<T>(
    options: NodeOptions & { diskMegabytes?: number; inodes?: number },
    work: (probe: Probe) => Promise<T>,
  ): Promise<T> {
    const probe = new Probe(await temporaryFolder(), options)
    writeFileSync(join(probe.folder, 'reporter.cjs'), reporter)
    const [disk, { diskMegabytes, inodes = 0 }] = [join(probe.folder, 'disk'), options]
    if (diskMegabytes !== undefined)
      execFileSync('mount', [
        '--mkdir',
        '-t',
        'tmpfs',
        '-o',
        `size=${diskMegabytes}m,nr_inodes=${inodes}`,
        'none',
        disk,
      ])
    try {
      await probe.start()
      return await work(probe)
    } finally {
      probe.wire?.close()
      await probe.node?.kill()
      if (diskMegabytes !== undefined) execFileSync('umount', [disk])
      rmSync(probe.folder, { recursive: true })
    }
  }

  async start(changes: NodeOptions = {}): Promise<void> {
    this.node = await startNodeProcess({ ...this.#options, ...changes })
    this.#options = { ...this.#options, ...changes, port: this.node.port }
    this.wire = await Wire.open(this.node.port)
  }

  async restart(how: 'stop' | 'kill', changes?: NodeOptions): Promise<void> {
    this.wire.close()
    await this.node[how]()
    await this.start(changes)
  }

  async create(
    topics: Readonly<Record<string, number>>,
    configs: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    for (const [name, partitions] of Object.entries(topics)) await createTopic(this.wire, name, partitions, configs)
  }

  /** Sends `count` Produce requests, four at a time. Throws ResponseError. */
  async write(count: number, batchesOf: (i: number) => Batches): Promise<void> {
    let next = 0
    const run = async () => {
      while (next < count) {
        const topicData = Object.entries(batchesOf(next++)).map(([name, batches]) => ({
          name,
          partitionData: Array.from(batches.entries(), ([index, records]) => ({ index, records })),
        }))
        const request = { transactionalId: null, acks: -1, timeoutMs: 60_000, topicData }
        const { responses } = await this.wire.request(produce, 9, request)
        const failed = responses.flatMap((topic) => topic.partitionResponses).find(({ errorCode }) => errorCode !== 0)
        if (failed !== undefined) throw new ResponseError('Produce', failed.errorCode)
      }
    }
    await Promise.all([run(), run(), run(), run()])
  }

  /** Like `write`, but returns whether the node has accepted all batches. */
  accepts(count: number, batches: Batches): Promise<boolean> {
    return this.write(count, () => batches).then(
      () => true,
      () => false,
    )
  }

  async command(...args: string[]): Promise<string> {
    return stdoutOf(`samsa ${args.join(' ')}`, await samsa([...args, '--bootstrap', this.node.address]))
  }

  /** Returns a number from a file in /proc/PID, such as `rchar` in `io`. */
  counter(file: string, name: string): number {
    return Number(
      new RegExp(`^${name}\\W*(\\d+)`, 'm').exec(readFileSync(`/proc/${this.node.pid}/${file}`, 'utf8'))?.[1],
    )
  }

  /** The CPU time of the main thread. */
  get cpuMs(): number {
    return this.counter('schedstat', '') / 1e6
  }

  /** Returns the allocated size of a folder in the data directory. */
  bytesIn(folder: string): number {
    return parseInt(spawnSync('du', ['-sB1', join(this.node.dataDir, folder)], { encoding: 'utf8' }).stdout)
  }

  async drained(): Promise<void> {
    await until(
      'the journal is drained',
      () => new Promise((done) => setTimeout(() => done(this.bytesIn('journal') < 1e6), 500)),
      300_000,
    )
  }

  async report(): Promise<{ heap: number; stallMs: number }> {
    const path = join(this.folder, 'report')
    writeFileSync(path, '')
    process.kill(this.node.pid, 'SIGUSR2')
    return JSON.parse(await until('the node reports', () => readFileSync(path, 'utf8') || undefined))
  }
}
