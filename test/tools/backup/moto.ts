/** Runs moto, an independent implementation of S3 and STS, on the loopback interface. */
import type { Test } from 'tap'
import { findProgram } from '../../../lib/platform/process-trees.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startChild } from '../../support/children.ts'
import { until } from '../../support/waiting.ts'
import { awsEnvironment } from './aws-environment.ts'

/** The reason to skip a test that needs the server, or false. */
export const withoutMoto = findProgram('moto_server') === undefined && 'moto is not installed'

/** Starts a server with the bucket "backups", and returns its URL. */
export async function startMoto(t: Test): Promise<string> {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const env = { ...process.env, ...awsEnvironment(url) }
  const child = await startChild('moto_server', ['--host', '127.0.0.1', '--port', String(port)], { env })
  t.teardown(() => (child.process.kill('SIGKILL'), child.ended))
  await until('moto has created the bucket', async () => {
    if (child.ending() !== undefined) throw new Error(child.stderr())
    return fetch(`${url}/backups`, { method: 'PUT' }).then(
      ({ ok }) => ok,
      () => false,
    )
  })
  return url
}
