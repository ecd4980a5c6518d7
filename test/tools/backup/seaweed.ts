/** Runs SeaweedFS, an S3-compatible server, on the loopback interface. */
import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { S3 } from '@aws-sdk/client-s3'
import type { Test } from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { awsEnvironment, testKeys } from './aws-environment.ts'

const help = spawnSync('weed', ['help', 'server'], { encoding: 'utf8' })

/** The reason to skip a test that needs the server, or false. */
export const withoutSeaweed = help.error !== undefined && 'SeaweedFS is not installed'

/** Starts a server with the bucket "backups". */
export async function startSeaweed(t: Test) {
  const folder = await temporaryFolder()
  const credentials = { accessKey: testKeys.AWS_ACCESS_KEY_ID, secretKey: testKeys.AWS_SECRET_ACCESS_KEY }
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
  const env = { ...awsEnvironment(`http://127.0.0.1:${ports['s3.port']}`), ...testKeys }
  Object.assign(process.env, env)
  const client = new S3({ region: 'us-east-1', forcePathStyle: true, maxAttempts: 1 })
  t.teardown(() => client.destroy())
  const Bucket = 'backups'
  const bucket = {
    put: (Key: string, Body: string | Buffer) => client.putObject({ Bucket, Key, Body }),
    remove: (Key: string) => client.deleteObject({ Bucket, Key }),
    first: async (Prefix: string) => (await client.listObjectsV2({ Bucket, Prefix })).Contents?.[0],
  }
  let child
  const start = async () => {
    child = await startChild(
      'weed',
      ['server', ...[...Object.entries(flags), ...known].map(([name, value]) => `-${name}=${value}`)],
      { cwd: folder },
    )
    await until('SeaweedFS accepts writes', async () => {
      if (child.ending() !== undefined) throw new Error(child.stderr())
      await client.createBucket({ Bucket }).catch(() => {})
      return bucket.put('ready', 'x').catch(() => false)
    })
  }
  const kill = () => (child.process.kill('SIGKILL'), child.ended)
  t.teardown(() => kill().then(() => removeFolder(folder)))
  await start()
  return { bucket, env, start, kill }
}
