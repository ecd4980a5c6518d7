/** Bundles one TypeScript program below test/, such as a simulator, and runs it with the remaining arguments. */
import { spawnSync } from 'node:child_process'
import { buildSync } from 'esbuild'

const [file, ...args] = process.argv.slice(2)
const outfile = file.replace(/^test/, 'dist-test').replace(/\.ts$/, '.js')
buildSync({
  entryPoints: [file],
  outfile,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  packages: 'external',
  sourcemap: true,
  logLevel: 'warning',
})
process.exitCode =
  spawnSync(process.execPath, ['--enable-source-maps', outfile, ...args], { stdio: 'inherit' }).status ?? 1
