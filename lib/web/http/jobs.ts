/** The functions that the HTTP server runs in its sandbox. */
import { type Assignment, type PlanGoal, planMoves } from '../../client/reassign/planner.ts'
import { recordJobs } from './records/record-jobs.ts'

/** The sandbox jobs of the HTTP server, keyed by name. */
export const httpJobs = {
  ...recordJobs,
  plan: ({ partitions, goal }: { readonly partitions: readonly Assignment[]; readonly goal: PlanGoal }) =>
    planMoves(partitions, goal),
}
