/** The sandbox of the HTTP server. All servers in a process share it, because it holds no state of a user. */
import { Sandbox } from '../../platform/sandbox.ts'
import { SchemaError, ValueError } from '../../schema/errors.ts'
import { SqlError } from '../../sql/syntax.ts'
import type { httpJobs } from './jobs.ts'

/** Runs the work whose cost depends on records, schemas, filters, or the size of the cluster. */
export const sandbox = new Sandbox<typeof httpJobs>('http', { SchemaError, ValueError, SqlError })
