/** Loads `samsa/testing` from its code cache. This file is built as dist/testing/cached.js. */
import type * as testing from '../../lib/tools/testing/index.ts'
import { ChunkLoader } from './chunk-loader.ts'

const loader = new ChunkLoader('testing')
const loaded = loader.load('./program.js') as typeof testing

/** Saves the cache after the first start, because test runners often kill their workers. */
export const createCluster: typeof testing.createCluster = async (options) => {
  const cluster = await loaded.createCluster(options)
  loader.save('succeeded')
  return cluster
}
