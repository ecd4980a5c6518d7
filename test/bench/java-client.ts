/** Runs Kafka's Java client as a load generator. */
import { resolve } from 'node:path'
import { startChild } from '../support/children.ts'
import { until } from '../support/waiting.ts'
import { classPath } from './apache-kafka.ts'
import { type BulkClient, type JavaProgram, partitionsOf } from './load-client.ts'

/** Starts a program of this folder, which needs a JDK. The caller must call `end`. */
export async function startJavaProgram(libs: string, file: string): Promise<JavaProgram> {
  const args = ['-Xms512m', '-Xmx512m', '-XX:+UseParallelGC', ...classPath(libs), resolve('test/bench', file)]
  const child = await startChild('java', args)
  let finishedJobs = 0
  const run = async (...job: readonly (string | number)[]) => {
    child.process.stdin?.write(`${job.join(' ')}\n`)
    const findResult = (): string | undefined => {
      if (child.ending() !== undefined) throw new Error(`The Java client exited:\n${child.stderr()}`)
      return child.stdout().match(/^\{".*\}$/gm)?.[finishedJobs]
    }
    const result = await until('the Java client finishes its job', findResult, 3_600_000)
    finishedJobs++
    return JSON.parse(result)
  }
  return { run, end: () => void child.process.kill('SIGKILL') }
}

/** Starts the client for large batches. The caller must call `end`. */
export async function startJavaClient(libs: string): Promise<BulkClient & { end(): void }> {
  const { run, end } = await startJavaProgram(libs, 'JavaLoad.java')
  return {
    name: 'Java client',
    write: ({ addresses }, { topic, acks, recordBytes, batchBytes, codec, seconds }, leaders) =>
      run('produce', addresses.join(','), topic, partitionsOf(leaders), acks, recordBytes, batchBytes, codec, seconds),
    read: ({ addresses }, topic, leaders, { bytes }) =>
      run('consume', addresses.join(','), topic, partitionsOf(leaders), bytes),
    end,
  }
}
