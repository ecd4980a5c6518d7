/** Starts the jobs that a workload includes. */
import type { WorkloadKind } from '../core/events.ts'
import { AdminJob } from './admin-job.ts'
import { GroupJob } from './group-job.ts'
import type { Job, JobContext } from './job.ts'

export function startJobs(workload: WorkloadKind, context: JobContext): readonly Job[] {
  const has = (part: WorkloadKind): boolean => workload === part || workload === 'engine'
  const groups = has('groups') ? [new GroupJob('classic', context), new GroupJob('consumer', context)] : []
  return has('admin') ? [...groups, new AdminJob(context)] : groups
}
