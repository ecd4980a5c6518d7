/** Plays one schedule on a new cluster. It runs in the network namespace of the clients. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { hostOf, Hosts, ids } from '../../bench/partial-faults/hosts.ts'
import { clientOf, type Nodes, startNodes } from '../../bench/partial-faults/nodes.ts'
import { prepare } from '../../bench/partial-faults/topics.ts'
import { readTopic } from '../../cluster-simulation/jobs/job.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import type { Command } from '../clients/program.ts'
import { Application } from './application.ts'
import { partitionCount } from './ledger.ts'
import { Library } from './library.ts'
import { schedules } from './schedules.ts'
import type { Outcome } from './table.ts'

export interface Trial {
  readonly namespaces: string
  readonly build: { readonly program: string; readonly kafkaLibs?: string }
  readonly libraries: Readonly<Record<string, Command>>
  readonly schedule: string
  readonly seed: number
  /** The file for the logs of the nodes. */
  readonly logFile: string
}

/** `whenAllReady` resolves when the trials that run at the same time have started their clients. */
export async function playTrial(trial: Trial, whenAllReady: () => Promise<unknown>): Promise<Outcome> {
  const { play, losesQuorum } = schedules[trial.schedule]
  const hosts = new Hosts(trial.namespaces)
  const nodes = await startNodes(hosts, { ...trial.build, voters: losesQuorum ? [1] : ids })
  try {
    const names = Object.keys(trial.libraries)
    const [a] = await Promise.all(names.flatMap(topicsOf).map(prepare))
    const [b, c] = ids.filter((id) => id !== a)
    const addresses = { one: `${hostOf(b)}:9092`, three: [b, a, c].map((id) => `${hostOf(id)}:9092`).join() }
    const applications = names.map((name) => new Application(name, new Library(trial.libraries[name]), addresses))
    await Promise.all(applications.map((application) => application.start()))
    await whenAllReady()
    const before = countEvents(nodes)
    for (const application of applications) application.measure(losesQuorum ? 'reads' : 'all')
    await sleep(2000 + ((trial.seed * 137) % 500))
    await play({ hosts, nodes, a, b, c, seed: trial.seed })
    await sleep(2000)
    await Promise.all(applications.map((application) => application.stop()))
    const [fencings, expiredLeases] = countEvents(nodes).map((count, at) => Math.max(0, count - before[at]))
    const wrong = await Promise.all(applications.map((application, at) => wrongResults(names[at], application)))
    return { calls: applications.flatMap(({ calls }) => calls), wrong: wrong.flat(), fencings, expiredLeases }
  } finally {
    writeFileSync(trial.logFile, ids.map((id) => nodes.logOf(id).replace(/^/gm, `${id} `)).join('\n'))
    await nodes.end()
  }
}

const topicsOf = (library: string) => [library, `${library}-transactions`]

function countEvents(nodes: Nodes): readonly number[] {
  const log = ids.map(nodes.logOf).join()
  return ['"broker fenced"', 'lost contact with the controller'].map((text) => log.split(text).length - 1)
}

/** Reads the topics until they agree with the ledger, because an open transaction hides later ones for a minute. */
async function wrongResults(library: string, { ledger }: Application): Promise<readonly string[]> {
  let wrong = ['the topics cannot be read']
  const agrees = async (): Promise<boolean> => {
    const client = clientOf(...ids)
    const reads = topicsOf(library).flatMap((topic) =>
      range(partitionCount).map((partition) => readTopic(client, topic, 'readCommitted', partition)),
    )
    const partitions = await Promise.all(reads).finally(() => client.close())
    wrong = ledger.check(partitions.flatMap(({ records }) => records.map(({ value }) => String(value))))
    return wrong.length === ledger.wrong.length
  }
  await until('the topics agree', () => agrees().catch(() => false), 80_000).catch(String)
  return wrong.map((text) => `${library}: ${text}`)
}
