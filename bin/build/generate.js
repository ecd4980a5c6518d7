/** Rewrites all generated files. The tests that compare them with their sources write them when UPDATE is 1. */
import { spawnSync } from 'node:child_process'

const pages = [
  'config/tables',
  'protocol/support',
  'client/reference',
  'cli/reference',
  'rpc/proto',
  'common/folding-binary',
  'bench/chart',
]
const scripts = [
  'raft/scripts',
  'replication/scripts',
  'liveness/scripts',
  'coordinator/classic',
  'coordinator/transactions',
  'coordinator/share/scripts',
]
const { status } = spawnSync(process.execPath, ['bin/build/tests.js', '--run', ...pages, ...scripts], {
  stdio: 'inherit',
  env: { ...process.env, UPDATE: '1' },
})
process.exitCode = status ?? 1
