/** Runs `growth.fixture.ts` for its test and its benchmark. */
import { resolve } from 'node:path'
import { runChild } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { withOwnMounts } from '../support/small-disk.ts'

/** Runs the fixture in a private mount namespace, and returns its output. */
export async function runGrowth(): ReturnType<typeof runChild> {
  const folder = await temporaryFolder()
  const fixture = [process.execPath, resolve('dist-test/integration/growth.fixture.js'), folder]
  try {
    return await runChild(withOwnMounts[0], [...withOwnMounts.slice(1), 'exec "$@"', 'sh', ...fixture])
  } finally {
    await removeFolder(folder)
  }
}
