/** Replaces lib/common/process-exit.ts, whose callbacks would outlive a simulated process. */

export const beforeProcessEnds = () => () => undefined
