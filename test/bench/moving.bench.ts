/**
 * `node dist-test/bench/moving.bench.js --megabytes 1000`: dumps a topic from one node and restores it on another,
 * through a file, a backup and a pipe, and compares the records.
 *
 *   --from, --to   use existing clusters instead of new nodes
 *   --folder       where to write the dump file
 *   --steps fill,batches,backup,json,pipe,compare
 *   --steps fill,race   alternate between dumps and full backups
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { startChild } from '../support/children.ts'
import { peakResidentMegabytes } from '../support/memory.ts'
import { program, startNodeProcess, temporaryFolder } from '../support/node-process.ts'

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '1000' },
    from: { type: 'string' },
    to: { type: 'string' },
    steps: { type: 'string', default: 'fill,batches,backup,json,pipe,compare' },
    folder: { type: 'string' },
  },
})
const from = options.from ?? (await startNodeProcess()).address
const to = options.to ?? (await startNodeProcess()).address
const file = join(options.folder ?? (await temporaryFolder()), 'moving.dump')
const megabytes = Number(options.megabytes)
const partitions = 6
const topic = 'moving'

/** Creates the source topic and fills it with records of 1000 bytes. */
async function fill(): Promise<void> {
  await using admin = new Admin({ bootstrapServers: from })
  await admin.createTopic(topic, { partitions })
  await using producer = new Producer({ bootstrapServers: from })
  const text = Array.from({ length: 100_000 }, () => Math.random().toString(36).slice(2, 12)).join(' ')
  for (let at = 0; at < megabytes * 1000; at++) {
    const start = (at * 7919) % (text.length - 1000)
    await producer.enqueue(topic, { key: String(at), value: `{"id":${at},"text":"${text.slice(start, start + 970)}"}` })
  }
}

/** Runs a `samsa` command line, and prints its duration, throughput, peak memory and CPU time. */
async function run(name: string, line: string): Promise<void> {
  const startedAt = performance.now()
  const shell = `samsa() { exec "${process.execPath}" "${program}" "$@"; }\n${line}`
  const child = await startChild('/bin/sh', ['-c', shell])
  let memory = 0
  let cpu = 0
  const timer = setInterval(() => {
    try {
      const others = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').match(/\d+/g) ?? []
      const pids = [child.pid, ...others.map(Number)]
      memory = Math.max(memory, ...pids.map(peakResidentMegabytes))
      cpu = Math.max(
        cpu,
        pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0),
      )
    } catch {
      // One of the processes has just exited.
    }
  }, 100)
  const { code } = await child.ended
  clearInterval(timer)
  const seconds = (performance.now() - startedAt) / 1000
  if (code !== 0) throw new Error(child.stderr())
  const figures = [
    `${seconds.toFixed(1)} s`,
    `${(megabytes / seconds).toFixed(0)} MB/s`,
    `${memory.toFixed(0)} MB memory`,
  ]
  console.log(`${name}: ${figures.join(', ')}, ${((cpu / megabytes) * 1000).toFixed(1)} CPU s/GB`)
}

function cpuSeconds(pid: number): number {
  const [user = 0, system = 0] =
    readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11).map(Number) ?? []
  return (user + system) / 100
}

/** Returns a hash for each partition, computed from the timestamp, key and value of every record. */
async function digest(bootstrapServers: string, name: string): Promise<string> {
  const places = Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition }))
  await using admin = new Admin({ bootstrapServers })
  let left = (await admin.listOffsets(places, 'latest')).reduce((sum, { nextOffset }) => sum + nextOffset, 0)
  await using consumer = new Consumer({ bootstrapServers, topics: [name], autoOffsetReset: 'earliest' })
  const hashes = places.map(() => createHash('sha1'))
  for await (const { partition, records } of consumer.batches()) {
    for (const { timestamp, key, value } of records)
      hashes[partition]
        ?.update(String(timestamp))
        .update(key ?? '')
        .update(value ?? '')
    left -= records.length
    if (left === 0) break
  }
  return hashes.map((hash) => hash.digest('hex')).join()
}

/** The first round warms up the node. Each command starts without the files and dirty pages of the previous one. */
async function race(): Promise<void> {
  const commands = [
    ['dump', `samsa dump ${topic} --format batches --bootstrap ${from} --to ${file}`],
    ['backup', `samsa backup ${file} --bootstrap ${from}`],
  ]
  for (let round = 0; round <= 5; round++)
    for (const [name, line] of commands.reverse()) {
      execFileSync('sync')
      await run(`round ${round}, ${name}`, line)
      rmSync(file, { recursive: true })
    }
}

const steps = options.steps.split(',')
if (steps.includes('fill')) await fill()
for (const step of steps) {
  const restore = `--bootstrap ${to} --rename ${topic}=${step}`
  if (step === 'race') await race()
  if (step === 'backup') {
    await run('backup', `samsa backup ${file}.backups --full --bootstrap ${from}`)
    await run('backup without changes', `samsa backup ${file}.backups --bootstrap ${from}`)
    await run('restore', `samsa restore ${file}.backups ${restore}`)
  }
  if (step === 'pipe')
    await run('dump | restore', `samsa dump ${topic} --format batches --bootstrap ${from} | samsa restore ${restore}`)
  if (step === 'batches' || step === 'json') {
    await run(`dump --format ${step}`, `samsa dump ${topic} --format ${step} --bootstrap ${from} --to ${file}`)
    console.log(`${(statSync(file).size / 1e6).toFixed(0)} MB`)
    await run('restore', `samsa restore ${file} ${restore}`)
  }
}
if (steps.includes('compare')) {
  await using admin = new Admin({ bootstrapServers: to })
  const wanted = await digest(from, topic)
  for (const copy of (await admin.listTopics()).filter((each) => ['batches', 'backup', 'json', 'pipe'].includes(each)))
    console.log(`${copy}: ${(await digest(to, copy)) === wanted ? 'equal digests' : 'OTHER RECORDS'}`)
}
process.exit()
