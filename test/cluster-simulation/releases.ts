/** The code that simulated nodes run. */
import { resolveConfig } from '../../lib/config/resolve.ts'
import { startNode } from '../../lib/node/start/start.ts'
import { loadCodecs } from '../../lib/protocol/records/codecs.ts'

/** The entry points of a Samsa release that are needed to start a node. */
export interface Release {
  readonly resolveConfig: typeof resolveConfig
  readonly startNode: typeof startNode
  /** Must finish before a simulation, because WebAssembly is compiled in a real thread. */
  readonly loadCodecs: typeof loadCodecs
}

export const current: Release = { resolveConfig, startNode, loadCodecs }

/** The release that nodes are upgraded from. edits.ts sets it for upgrade runs. */
export const earlier: Release | undefined = undefined
