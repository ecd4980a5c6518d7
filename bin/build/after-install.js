/**
 * Builds Samsa after `npm install` or `npm ci` in a clone, which is also how npm installs from a git URL.
 *
 * package.json runs this as `postprepare`. As `prepare`, it would run twice for a git URL, and npm would warn about an
 * install script whenever the packed package is installed.
 */
import { existsSync, rmSync } from 'node:fs'

// `npm ci --omit=dev` installs no compiler.
if (existsSync('node_modules/esbuild')) {
  // The built files have hashed names, so repeated builds would leave outdated ones behind.
  for (const folder of ['dist', 'dist-test']) rmSync(folder, { recursive: true, force: true })
  await import('./build.js')
}
