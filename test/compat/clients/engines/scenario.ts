/** Sends orders through an engine while each node is killed in turn, and compares its results exactly. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Producer } from '../../../../lib/client/index.ts'
import { classPath } from '../../../bench/apache-kafka.ts'
import type { Cluster } from '../../../bench/clusters.ts'
import { createTopicOn } from '../../../bench/target.ts'
import { runChild, startChild, stdoutOf } from '../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import type { Engine } from './engines.ts'

const limitMs = 300_000

async function readInvoices(bootstrap: string): Promise<readonly string[]> {
  const words = `consume invoices --exit-at-end --isolation read-committed --bootstrap ${bootstrap}`
  return stdoutOf(words, await runChild(process.execPath, [program, ...words.split(' ')]))
    .split('\n')
    .filter(Boolean)
}

/** Yields the name of each step that has passed. Throws if a step fails. */
export async function* testEngine(engine: Engine, libs: string, cluster: Cluster): AsyncGenerator<string> {
  const [bootstrapServers, cwd] = [cluster.addresses.join(), await temporaryFolder()]
  for (const topic of ['orders', 'invoices']) await createTopicOn(cluster, topic, 3)
  const { args, submit } = await engine.prepare(bootstrapServers, cwd)
  const jvm = ['-XX:TieredStopAtLevel=1', `-Djava.io.tmpdir=${cwd}`, ...classPath(libs)]
  const child = await startChild('java', [...jvm, ...args], { cwd })
  const producer = new Producer({ bootstrapServers })
  const sent: string[] = []
  const send = async (): Promise<void> => {
    for (const end = sent.length + 100; sent.length < end; await sleep(10)) {
      sent.push(JSON.stringify({ id: sent.length }))
      await producer.send('orders', { key: String(sent.length), value: sent.at(-1) })
    }
  }
  const poll = <T>(what: string, condition: () => Promise<T | false>): Promise<T> =>
    until(
      what,
      async () => {
        assert.equal(child.ending(), undefined, `${engine.name} has exited`)
        await sleep(2000)
        return condition()
      },
      limitMs,
    )
  const compare = async (): Promise<void> => {
    const results = await poll('every order has a result', async () => {
      const current = await (engine.readResults?.(cwd) ?? readInvoices(bootstrapServers))
      return new Set(current).size >= sent.length && current
    })
    assert.deepEqual(results.toSorted(), sent.toSorted())
  }
  try {
    if (submit !== undefined) await poll('the job is submitted', submit)
    await send().then(compare)
    yield 'exact results'
    for (const id of [1, 2, 3]) {
      await send()
      await Promise.all([send(), cluster.kill(id)])
      await compare()
      await cluster.start(id)
      stdoutOf(
        'wait',
        await runChild(process.execPath, [program, 'wait', 'topic', 'orders', 'invoices', '-b', bootstrapServers]),
      )
      yield `exact results while node ${id} is killed`
    }
  } catch (error) {
    console.log(child.stdout().slice(-5000), child.stderr().slice(-5000))
    throw error
  } finally {
    child.process.kill('SIGKILL')
    await Promise.all([child.ended, producer.close()])
    await removeFolder(cwd)
  }
}
