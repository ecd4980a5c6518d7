/** Tests which options of Node.js reach the nodes. */
import t from 'tap'
import { nodeEnvironment } from '../../../lib/tools/local-cluster/node-environment.ts'

t.test("keeps only Yarn's package loaders, and adds SAMSA_NODE_OPTIONS", async (t) => {
  const yarn = '--require "/a b/.pnp.cjs" --experimental-loader file:///a%20b/.pnp.loader.mjs'
  const env = { NODE_OPTIONS: `--inspect -r ./trace.cjs ${yarn} --import tsx`, SAMSA_NODE_OPTIONS: '--cpu-prof' }
  t.strictSame(nodeEnvironment(env), { ...env, NODE_OPTIONS: `${yarn} --cpu-prof` })
})
