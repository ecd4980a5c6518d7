/** Checks the types of the source. The web UI runs in browsers, so it has its own project. */
import { spawnSync } from 'node:child_process'

for (const project of ['tsconfig.json', 'lib/web/page/tsconfig.json']) {
  const args = ['node_modules/typescript-7/bin/tsc', '--noEmit', '-p', project]
  process.exitCode ||= spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1
}
