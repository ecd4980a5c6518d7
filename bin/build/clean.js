/** Removes the build output. Its files have hashed names, so repeated builds leave outdated ones behind. */
import { rmSync } from 'node:fs'

for (const folder of ['dist', 'dist-test'])
  rmSync(new URL(`../../${folder}`, import.meta.url), { recursive: true, force: true })
