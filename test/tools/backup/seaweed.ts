/** Runs SeaweedFS, an S3-compatible server, on the loopback interface. */
import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { S3Client } from '@bradenmacdonald/s3-lite-client'
import type { Test } from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const help = spawnSync('weed', ['help', 'server'], { encoding: 'utf8' })

/** The reason to skip a test that needs the server, or false. */
export const withoutSeaweed = help.error !== undefined && 'SeaweedFS is not installed'

/** Starts a server with the bucket "backups". */
export async function startSeaweed(t: Test) {
  const folder = await temporaryFolder()
  const credentials = { accessKey: 'samsa', secretKey: 'not-a-secret' }
  await writeFile(
    join(folder, 's3.json'),
    JSON.stringify({ identities: [{ name: 'samsa', credentials: [credentials], actions: ['Admin'] }] }),
  )
  const ports = {}
  for (const name of ['master', 'volume', 'filer', 's3'])
    for (const kind of ['port', 'port.grpc']) ports[`${name}.${kind}`] = await freePort()
  // Only newer versions have this listener, whose default port may be in use.
  const optional = { 's3.port.iceberg': 0 }
  const known = Object.entries(optional).filter(([name]) => (help.stdout + help.stderr).includes(`-${name}`))
  const flags = {
    ...ports,
    dir: folder,
    ip: '127.0.0.1',
    'ip.bind': '127.0.0.1',
    s3: true,
    's3.config': 's3.json',
    'master.peers': 'none',
    'volume.max': 100,
    'master.volumeSizeLimitMB': 64,
  }
  const endPoint = `http://127.0.0.1:${ports['s3.port']}`
  const client = new S3Client({ endPoint, region: 'us-east-1', bucket: 'backups', ...credentials })
  let child
  const start = async () => {
    child = await startChild(
      'weed',
      ['server', ...[...Object.entries(flags), ...known].map(([name, value]) => `-${name}=${value}`)],
      { cwd: folder },
    )
    await until('SeaweedFS accepts writes', async () => {
      if (child.ending() !== undefined) throw new Error(child.stderr())
      await client.makeBucket('backups').catch(() => {})
      return client.putObject('ready', 'x').catch(() => false)
    })
  }
  const kill = () => (child.process.kill('SIGKILL'), child.ended)
  t.teardown(() => kill().then(() => removeFolder(folder)))
  await start()
  const env = {
    AWS_ENDPOINT_URL: endPoint,
    AWS_ENDPOINT_URL_S3: '',
    AWS_SESSION_TOKEN: '',
    AWS_ACCESS_KEY_ID: credentials.accessKey,
    AWS_SECRET_ACCESS_KEY: credentials.secretKey,
  }
  return { client, env, start, kill }
}
