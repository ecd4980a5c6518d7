/**
 * Runs the scenarios of docs/test/any-cluster.md several times, and compares each verdict with the stored log.
 *
 *   --target kafka|samsa   three Kafka nodes, or a secured Samsa cluster with only the documented ACLs (kafka)
 *   --runs N               the number of runs of each scenario (10)
 */
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { installKafka, startKafka } from '../../../bench/apache-kafka.ts'
import { removeClusterFolder, removeFolder } from '../../../support/node-process.ts'
import { range } from '../../../support/range.ts'
import { countMissing, scenarioFolder, startSecuredCluster, uncleanFlags } from './remote-scenes.ts'

const { values } = parseArgs({
  options: { target: { type: 'string', default: 'kafka' }, runs: { type: 'string', default: '10' } },
})
const folder = await scenarioFolder()
const { cwd, shell, must } = folder

async function kafka() {
  const libs = await installKafka()
  if (libs === undefined) throw new Error('Kafka needs Java and Maven.')
  const cluster = await startKafka(libs, 3)
  // The brokers are children of this process, so the scenario asks it to kill and start them.
  const server = createServer(({ url }, response) => {
    const [, action, id] = url.split('/')
    void cluster[action](Number(id)).then(() => response.end())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  // A node is ready only when all others are running, which the run waits for itself.
  const call = `curl -s -m 2 "http://127.0.0.1:${server.address().port}/$1/$2" || [ "$1" = start ]\n`
  await writeFile(join(cwd, 'broker'), call)
  const flags = `--bootstrap ${cluster.addresses}`
  return {
    flags,
    async dump(topic) {
      const { topics } = JSON.parse(await must(`samsa topic describe ${topic} --json ${flags}`))
      const dir = join(cluster.dataDirs[topics[0].partitionList[0].leader - 1], `${topic}-0`)
      const files = (await readdir(dir)).filter((name) => name.endsWith('.log')).map((name) => join(dir, name))
      // The records are not compressed, and each value is followed by its number of headers, which is 0.
      const segments = await Promise.all(files.map((file) => readFile(file, 'latin1')))
      return segments.join('').replaceAll('\0', '\n')
    },
    end: () => (server.close(), cluster.end().then(() => removeFolder(cwd))),
  }
}

async function samsa() {
  await startSecuredCluster(folder)
  const dump = (topic) => must(`samsa consume ${topic} --exit-at-end --dir c`)
  return { flags: '--profile staging', dump, end: () => removeClusterFolder(cwd) }
}

const target = await { kafka, samsa }[values.target]()
const scenes = [
  ['true', '', 'inconclusive', 1],
  ['sh -e kill-leader.sh', '', 'passed', Number(values.runs)],
  ['sh -e unclean.sh', `${uncleanFlags} --keep-topics`, 'failed', Number(values.runs)],
]
try {
  for (const [scenario, flags, expected, runs] of scenes)
    for (const run of range(runs)) {
      const line = `samsa chaos run ${target.flags} ${flags} --rate 200 --recovery 3m --json -- ${scenario}`
      const { stdout, stderr } = await shell(line)
      const { result, reasons = [stderr], lostRecords, history, topic } = JSON.parse(stdout)
      const missing =
        expected === 'failed' && topic ? await countMissing(resolve(cwd, history), await target.dump(topic)) : 0
      const isRight = result === expected && lostRecords === missing && missing > 0 === (expected === 'failed')
      if (!isRight) process.exitCode = 1
      const summary = `${result}, ${lostRecords} lost, ${missing} missing: ${reasons[0].split('\n')[0]}`
      console.log(`${isRight ? 'ok' : 'not ok'} - ${scenario} ${run + 1}: ${summary}`)
    }
} finally {
  await target.end()
}
