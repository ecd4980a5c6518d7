/** Enough histories to reach rare races between the drain and other operations. */
import { compareHistories } from './compare.ts'

compareHistories(5, 60)
