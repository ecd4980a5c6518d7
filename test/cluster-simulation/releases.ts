/** The code that simulated nodes run. */
import { resolveConfig } from '../../lib/config/resolve.ts'
import { startNode } from '../../lib/node/start/start.ts'
import { loadCodecs } from '../../lib/protocol/records/codecs.ts'

/** What starts a node. */
export interface Release {
  readonly resolveConfig: typeof resolveConfig
  readonly startNode: typeof startNode
  /** Must finish before a simulation, because WebAssembly is compiled in a real thread. */
  readonly loadCodecs: typeof loadCodecs
}

export const current: Release = { resolveConfig, startNode, loadCodecs }

/** What nodes are upgraded from. edits.ts puts it in, if there is one. */
export const earlier: Release | undefined = undefined
