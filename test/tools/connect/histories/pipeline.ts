/** The servers that all histories share: PostgreSQL, a cluster, a worker for sources, and a worker for sinks. */
import { existsSync } from 'node:fs'
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Admin } from '../../../../lib/client/index.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { runChild } from '../../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { startPostgres } from '../databases.ts'
import { setup } from '../postgres-types.ts'
import { ask, startWorker } from '../workers.ts'

export type Pipeline = Awaited<ReturnType<typeof startPipeline>>

/** Compiles locales with other formats of `money`, if the system has `localedef`. */
async function compileLocales(folder: string): Promise<readonly string[]> {
  await chmod(folder, 0o755)
  const locales = ['C']
  for (const digits of [2, 0]) {
    const [name, source] = [`money${digits}`, join(folder, 'source')]
    const format = {
      currency_symbol: '"EUR"',
      mon_decimal_point: '","',
      mon_thousands_sep: '"."',
      mon_grouping: 3,
      negative_sign: '"-"',
      frac_digits: digits,
      n_cs_precedes: 1,
      n_sign_posn: 2,
    }
    await writeFile(
      source,
      ['LC_MONETARY', ...Object.entries(format).map((entry) => entry.join(' ')), 'END LC_MONETARY\n'].join('\n'),
    )
    await runChild('localedef', ['--force', '-i', source, join(folder, name)]).catch(() => undefined)
    locales.push(existsSync(join(folder, name, 'LC_MONETARY')) ? name : 'C')
  }
  return locales
}

/** Starts the servers. PostgreSQL must be installed. */
export async function startPipeline() {
  const folder = await temporaryFolder()
  const locales = await compileLocales(folder)
  process.env['LOCPATH'] = folder
  const server = (await startPostgres())!
  delete process.env['LOCPATH']
  const template = await server.connect('template1')
  await template.run([...setup, 'create schema other', 'create schema copy'].join(';'))
  for (const sql of ["alter role postgres set wal_sender_timeout = '5min'", 'alter role postgres set jit = off'])
    await template.run(sql)
  await template.close()
  const cluster = await createCluster({ set: { 'group.min.session.timeout.ms': 1000 } })
  // Histories drop and convert columns, which the default level forbids.
  await ask(cluster.schemaRegistryUrl, 'PUT', '/config', { compatibility: 'NONE' })
  const start = async (group: string) => {
    const topics = ['config', 'offset', 'status'].map(
      (kind) => `${kind}.storage.topic=${group}-${kind}\n${kind}.storage.partitions=1`,
    )
    await writeFile(join(folder, group), [`group.id=${group}`, 'session.timeout.ms=5000', ...topics].join('\n'))
    return startWorker(cluster.bootstrap, join(folder, group))
  }
  const workers = { sources: start('sources'), sinks: start('sinks') }
  const admin = new Admin({ bootstrapServers: cluster.bootstrap })
  let last: Promise<unknown> = Promise.resolve()
  const withoutKills = (work: () => Promise<unknown>) => (last = last.then(work, work))
  return {
    server,
    admin,
    locales,
    /** Calls the REST API, and repeats the request if the worker was killed or has closed the connection. */
    async ask(group: keyof typeof workers, method: string, path: string, body?: object) {
      for (let attempt = 1; ; attempt++) {
        const worker = workers[group]
        const response = await (await worker).ask(method, `/connectors/${path}`, body).catch((error: unknown) => {
          if (worker === workers[group] && attempt > 2) throw error
        })
        if (response === undefined) continue
        if (response.status >= 400 && method !== 'DELETE') throw new Error(`${path}: ${JSON.stringify(response.json)}`)
        return response.json
      }
    },
    withoutKills,
    killSources: () =>
      withoutKills(
        () =>
          (workers.sources = workers.sources.then(({ child }) => (child.process.kill('SIGKILL'), start('sources')))),
      ),
    async stop(): Promise<void> {
      for (const worker of Object.values(workers)) (await worker).child.process.kill('SIGKILL')
      await admin.close()
      await Promise.all([cluster.stop(), server.stop()])
      await removeFolder(folder)
    },
  }
}
