/** The code that simulated nodes run. */
import { resolveConfig } from '../../lib/config/resolve.ts'
import { startNode } from '../../lib/node/start/start.ts'

/** What starts a node. */
export interface Release {
  readonly resolveConfig: typeof resolveConfig
  readonly startNode: typeof startNode
}

export const current: Release = { resolveConfig, startNode }

/** What nodes are upgraded from. edits.ts puts it in, if there is one. */
export const earlier: Release | undefined = undefined
