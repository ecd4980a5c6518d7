/** Tests how a node decides whether the machine has been rebooted. */
import t from 'tap'
import { bootIdentity, isSameBoot } from '../../lib/platform/boot-id.ts'

t.test('the boot id fits into a journal header, and is the same at the next start', async (t) => {
  const id = (await bootIdentity()) ?? ''
  t.ok(id.length > 0 && id.length <= 36, id)
  t.ok(isSameBoot(id, await bootIdentity()))
})

t.test(
  'boot times that are estimated on Windows match if they differ slightly, but other boot ids must be equal',
  async (t) => {
    const bootedAt = (offsetMs: number): string => `booted at ${1_800_000_000_000 + offsetMs}`
    const offsetsMs = [-60_000, -5001, -5000, 0, 30, 5000, 5001]
    t.strictSame(
      offsetsMs.filter((offsetMs) => isSameBoot(bootedAt(0), bootedAt(offsetMs))),
      [-5000, 0, 30, 5000],
    )
    t.strictSame([isSameBoot('1', '1'), isSameBoot('1', '2'), isSameBoot(bootedAt(0), undefined)], [true, false, false])
  },
)
