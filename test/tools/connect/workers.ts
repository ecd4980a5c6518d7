/** Helpers that start workers as child processes and read what they have produced. */
import { Admin, Consumer, text } from '../../../lib/client/index.ts'
import { type Child, startChild } from '../../support/children.ts'
import { program } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

/** A `samsa connect run` process with its REST API on a free port. */
export interface WorkerProcess {
  readonly url: string
  readonly child: Child
  /** Sends a request, and returns the status and JSON body of the response. */
  ask(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly json: unknown }>
}

/** Starts a worker. */
export function startWorker(bootstrap: string, ...args: readonly string[]): Promise<WorkerProcess> {
  return startWorkerOf(program, bootstrap, args)
}

/** Starts a worker of another build. */
export async function startWorkerOf(
  script: string,
  bootstrap: string,
  args: readonly string[],
): Promise<WorkerProcess> {
  const all = [script, 'connect', 'run', '--port', '0', '--json', '--bootstrap', bootstrap, ...args]
  const child = await startChild(process.execPath, all, { env: { ...process.env, NO_COLOR: '1' } })
  const url = await until('the worker has printed its URL', () => {
    if (child.ending() !== undefined) throw new Error(`the worker exited: ${child.stderr()}`)
    return /"url":"([^"]+)"/.exec(child.stdout())?.[1]
  })
  return { url, child, ask: (method, path, body) => ask(url, method, path, body) }
}

/** Sends a request to a REST API. */
export async function ask(url: string, method: string, path: string, body?: object) {
  const response = await fetch(url + path, {
    method,
    ...(body !== undefined && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
  })
  const content = await response.text()
  return { status: response.status, json: content === '' ? undefined : (JSON.parse(content) as unknown) }
}

/** Reads a topic's committed values until there are at least `count` and the consumer has caught up. */
export async function valuesOf(bootstrapServers: string, topic: string, count: number): Promise<readonly string[]> {
  // A running connector may not have created the topic yet.
  const admin = new Admin({ bootstrapServers })
  await until(`topic ${topic} exists`, async () => (await admin.listTopics()).includes(topic))
  await admin.close()
  const consumer = new Consumer({
    bootstrapServers,
    topics: [topic],
    autoOffsetReset: 'earliest',
    isolation: 'read-committed',
    value: text,
  })
  const values: string[] = []
  for await (const { records, nextOffset, highWatermark } of consumer.batches()) {
    values.push(...records.map(({ value }) => value ?? ''))
    if (values.length >= count && nextOffset >= highWatermark - 1) break
  }
  await consumer.close()
  return values
}
