/** Runs one random history through capture, topics and the SQL sink, and compares the tables with their copies. */
import type { Database } from '../../../../lib/tools/connect/connectors/sql/database.ts'
import { type Seeded, seeded } from '../../../support/seed.ts'
import { until } from '../../../support/waiting.ts'
import { taskTexts } from '../source-tasks.ts'
import { differencesOf } from './comparison.ts'
import type { Pipeline } from './pipeline.ts'
import { startGate } from './snapshot-gate.ts'
import { allTypes, converters } from './values.ts'
import { Workload } from './workload.ts'

const limitMs = 400_000

/** One history, in its own database. */
export class History {
  readonly #pipeline: Pipeline
  readonly #random: Seeded
  readonly #name: string
  readonly #converter: (typeof converters)[number]
  readonly #workload: Workload
  #database: Database
  #gate: Awaited<ReturnType<typeof startGate>>
  #markers = 0
  /** Everything that has happened, for debugging. */
  readonly trace: string[] = []

  constructor(pipeline: Pipeline, seed: number) {
    this.#pipeline = pipeline
    this.#random = seeded(seed)
    this.#name = `h${seed}`
    const { rejects } = (this.#converter = converters[seed % converters.length]!)
    const types = allTypes.map(
      ([type, values]) => [type, values.filter((value) => !rejects?.test(`${type} ${value}`))] as const,
    )
    // The first history of each converter has all types. The others are cheaper with a sample.
    this.#workload = new Workload(
      this.#random,
      seed <= converters.length ? types : Array.from({ length: 16 }, () => this.#random.pick(types)),
    )
  }

  /** The kinds of events that the history contained. */
  get actions(): Set<string> {
    return this.#workload.actions
  }

  /** Returns the differences that no warning explains, or that remain after the documented repair. */
  async run(): Promise<readonly string[]> {
    const { server, locales, ask } = this.#pipeline
    const name = this.#name
    const owner = await server.connect()
    await owner.run(`create database ${name}`)
    this.#database = await server.connect(name)
    this.#gate = await startGate(server.port, this.#random.below(60_000))
    try {
      // These settings apply to the connectors, but not to the open connection of the workload.
      const settings = {
        lc_monetary: locales,
        timezone: ['UTC', 'Asia/Kathmandu', 'America/St_Johns'],
        datestyle: ['ISO', 'German', 'SQL, DMY'],
        intervalstyle: ['postgres', 'sql_standard'],
      }
      for (const [key, values] of Object.entries(settings)) {
        const value = this.#random.pick(values)
        this.actions.add(value)
        await this.#run(`alter database ${name} set ${key} = '${value}'`)
      }
      await this.#capture()
      return await this.#compare()
    } finally {
      await ask('sources', 'DELETE', name)
      for (const kind of ['keyed', 'keyless']) await ask('sinks', 'DELETE', `${name}-${kind}`)
      this.#gate.close()
      await this.#database.close()
      await until('the database is dropped', () => owner.run(`drop database ${name} with (force)`).catch(() => false))
      await owner.close()
    }
  }

  async #capture(): Promise<void> {
    const { server, ask, killSources } = this.#pipeline
    const [name, random] = [this.#name, this.#random]
    await this.#run(this.#workload.setup())
    if (random.below(4) === 0) await this.#run('create publication dbz_publication for all tables')
    const config = {
      'connector.class': 'postgres-changes',
      'database.port': String(this.#gate.port),
      'database.dbname': name,
      'slot.name': name,
      'topic.prefix': name,
      'table.include.list': 'public.([tkp]|marker).*',
      'table.exclude.list': random.pick(['', 'public.t0']),
      'decimal.handling.mode': random.pick(['precise', 'precise', 'string']),
      'binary.handling.mode': random.pick(['bytes', 'bytes', 'hex', 'base64', 'base64-url-safe']),
      'tombstones.on.delete': random.pick(['true', 'false']),
      'topic.creation.default.partitions': random.pick(['1', '2']),
      'status.update.interval.ms': '400',
      ...random.pick([{}, { transforms: 'unwrap', 'transforms.unwrap.type': 'ExtractNewRecordState' }]),
      ...this.#converter.config,
    }
    this.trace.push(JSON.stringify(config))
    await ask('sources', 'PUT', `${name}/config`, Object.fromEntries(taskTexts(server, config)))
    const addition = random.below(3)
    for (let round = 0; round < 3; round++) {
      await this.#settle()
      const fault = random.pick(['nothing', 'stop', 'stop', 'stop', 'disconnect', 'disconnect', 'nothing', 'kill'])
      const isStalled = this.#gate.isStalled()
      this.trace.push(`${fault}, ${isStalled ? 'stalled' : 'streaming'}`)
      this.actions.add(isStalled ? `${fault === 'nothing' ? 'disconnect' : fault} during a snapshot` : fault)
      if (fault === 'stop') await ask('sources', 'PUT', `${name}/stop`)
      if (fault === 'kill') await killSources()
      if (fault !== 'nothing' || isStalled) this.#gate.cut()
      else this.#gate.open()
      for (let count = 0; count < 12; count++) await this.#run(this.#workload.next())
      const budget = random.below(40_000)
      if (fault === 'stop' && round < 2) this.#gate.cut(budget)
      if (round === addition) await ask('sources', 'PATCH', `${name}/config`, { 'table.exclude.list': '' })
      if (fault === 'stop') await ask('sources', 'PUT', `${name}/resume`)
    }
    await this.#run(this.#workload.allValues(50))
    await this.#settle()
  }

  async #compare(): Promise<readonly string[]> {
    const { ask } = this.#pipeline
    const { tables, columns, altered } = this.#workload
    const names = ['t_all', ...tables.flatMap(({ name }) => /^public\.(.*)/.exec(name)?.[1] ?? [])]
    for (const name of names) {
      const own = [...columns]
        .filter(([column]) => column.startsWith(name === 't_all' ? 'c' : 'v'))
        .map((entry) => entry.join(' '))
      await this.#run(
        `create table copy.${name} (id int ${name.startsWith('k') ? '' : 'primary key'}, n bigint, large text, ${own.join()})`,
      )
    }
    await this.#copy(names)
    const status = await this.#status('sources', this.#name)
    const sinkStatus = await this.#status('sinks', `${this.#name}-keyed`)
    this.trace.push(status)
    const faults = sinkStatus.includes('have no unit') ? [sinkStatus] : []
    const repaired: string[] = []
    for (const name of names) {
      const differences = await differencesOf(this.#database, name, this.#converter.name)
      faults.push(
        ...differences.filter(({ warning }) => !warning.test(status)).map(({ text }) => `without a warning: ${text}`),
      )
      if (status.includes(`copies of public.${name} `) && !altered.has(`public.${name}`))
        faults.push(`needless warning about ${name}`)
      if (differences.some(({ isInherent }) => !isInherent)) repaired.push(name)
    }
    if (repaired.length === 0) return faults
    this.actions.add('repair')
    await this.#run(`truncate ${repaired.map((name) => `copy.${name}`).join()}`)
    // A request that is repeated after a kill would deliver the rows of a table without a key twice.
    await this.#pipeline.withoutKills(() =>
      ask('sources', 'POST', `${this.#name}/snapshot`, { tables: repaired.map((name) => `public.${name}`) }),
    )
    await this.#settle()
    await this.#copy(names)
    for (const name of repaired)
      for (const { text, isInherent } of await differencesOf(this.#database, name, this.#converter.name))
        if (!isInherent) faults.push(`after the repair: ${text}`)
    return faults
  }

  /** Waits until the source has seen the catalog and delivered everything, or until the gate stalls it. */
  async #settle(): Promise<void> {
    const marker = `marker${this.#markers++}`
    await this.#run(`create table ${marker} (id int primary key)`)
    const { rows } = await this.#database.run("select pg_current_wal_lsn() - '0/0' as lsn")
    const isSettled = async () => {
      await this.#status('sources', this.#name)
      // A change makes the connector commit its position.
      await this.#database.run(`insert into ${marker} values (1) on conflict (id) do update set id = 1`)
      const { offsets } = await this.#pipeline.ask('sources', 'GET', `${this.#name}/offsets`)
      const tables = offsets.flatMap(({ partition, offset }) => ('oid' in partition ? JSON.parse(offset.table) : []))
      const isBusy = tables.some(({ snapshot }) => snapshot) || offsets.some(({ partition }) => 'request' in partition)
      return !isBusy && tables.some(({ table }) => table === marker) && offsets[0].offset.lsn >= Number(rows[0]!['lsn'])
    }
    await until('the source has caught up', async () => (await pause(), this.#gate.isStalled() || isSettled()), limitMs)
    await this.#run(`alter table ${marker} rename to old_${marker}`)
  }

  /** Runs the sinks until they have written the topics of these tables. */
  async #copy(names: readonly string[]): Promise<void> {
    const { server, admin, ask } = this.#pipeline
    const existing = await admin.listTopics()
    for (const kind of ['keyed', 'keyless']) {
      const sink = `${this.#name}-${kind}`
      const own = names.filter((name) => name.startsWith('k') === (kind === 'keyless'))
      const topics = own.map((name) => `${this.#name}.public.${name}`).filter((topic) => existing.includes(topic))
      if (topics.length === 0) continue
      await ask('sinks', 'PUT', `${sink}/config`, {
        'connector.class': 'sql-sink',
        'connection.url': server.url.replace('/postgres?', `/${this.#name}?`),
        topics: topics.join(),
        transforms: 'route',
        'transforms.route.type': 'RegexRouter',
        'transforms.route.regex': '.*[.](.*)',
        'transforms.route.replacement': 'copy.$1',
        ...(kind === 'keyed' && { 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'delete.enabled': 'true' }),
        ...(this.#converter.sinkConfig ?? this.#converter.config),
      })
      const partitions = (await Promise.all(topics.map((topic) => admin.describeTopic(topic)))).flatMap(
        ({ name: topic, partitions }) => partitions.map(({ partition }) => ({ topic, partition })),
      )
      const total = (await admin.listOffsets(partitions, 'latest')).reduce((sum, { nextOffset }) => sum + nextOffset, 0)
      const isWritten = async () => {
        await pause()
        await this.#status('sinks', sink)
        const { offsets } = await ask('sinks', 'GET', `${sink}/offsets`)
        return offsets.reduce((sum, { offset }) => sum + offset.kafka_offset, 0) >= total
      }
      await until(`${sink} has caught up`, isWritten, limitMs)
    }
  }

  /** Returns a task's detail. Throws if the task has failed. */
  async #status(group: 'sources' | 'sinks', name: string): Promise<string> {
    const [task] = (await this.#pipeline.ask(group, 'GET', `${name}/status`)).tasks
    if (task?.state === 'FAILED') throw new Error(`${name} has failed: ${task.trace}`)
    if (task?.detail !== undefined && task.detail !== this.trace.at(-1) && /retry|lost|reject/.test(task.detail))
      this.trace.push(task.detail)
    return task?.detail ?? ''
  }

  async #run(sql: string): Promise<void> {
    this.trace.push(sql.slice(0, 1500))
    await this.#database.run(sql.startsWith('vacuum') ? sql : `begin; ${sql}; commit`).catch(async (error: Error) => {
      if (!error.message.includes('deadlock')) throw error
      await this.#database.run('rollback')
      await this.#run(sql)
    })
  }
}

/** Limits the load that polling puts on the workers. */
const pause = () => new Promise((resolve) => setTimeout(resolve, 300))
