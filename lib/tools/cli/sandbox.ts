/** `samsa --sandbox NAME`, which a node or `samsa http` starts as a child process. It is not meant for users. */
import { serveJobs } from '../../platform/sandbox-process.ts'

/** Serves the jobs of a sandbox until the parent exits. */
export async function serveSandbox(name: string | undefined): Promise<void> {
  await serveJobs(
    name === 'registry'
      ? (await import('../../node/registry/schema-jobs.ts')).schemaJobs
      : (await import('../../web/http/jobs.ts')).httpJobs,
  )
}
