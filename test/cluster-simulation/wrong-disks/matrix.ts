/** Runs cases of the matrix as assertions of a test. */
import type { Test } from 'tap'
import { loadSimulator } from '../bundle.ts'
import { type WrongDiskCase, wrongDiskCases } from './cases.ts'

export async function assertRecovers(t: Test, isSelected: (mistake: WrongDiskCase) => boolean): Promise<void> {
  t.setTimeout(3_600_000)
  const simulate = await loadSimulator()
  const selected = wrongDiskCases.filter(isSelected)
  t.not(selected.length, 0, `${selected.length} cases`)
  for (const wrongDisk of selected) {
    const { failure } = await simulate(wrongDiskCases.indexOf(wrongDisk) + 1, { wrongDisk })
    t.equal(failure, undefined, `npm run simulate:cluster -- --wrong-disk ${wrongDisk.name} --trace`)
  }
}
