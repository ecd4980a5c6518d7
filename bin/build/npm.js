/** Runs npm from a build script. No package can be used for this, because the scripts also run in a fresh clone. */
import { dirname, join } from 'node:path'

/** Returns the program and arguments that run npm. On Windows, `npm` is a batch file, which would need a shell. */
export function npmCommand(words) {
  if (process.platform !== 'win32') return ['npm', words]
  const running = process.env.npm_execpath ?? ''
  const bundled = join(dirname(process.execPath), 'node_modules/npm/bin/npm-cli.js')
  return [process.execPath, [running.endsWith('npm-cli.js') ? running : bundled, ...words]]
}
