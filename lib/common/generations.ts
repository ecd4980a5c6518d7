/**
 * Each `samsa quorum recover` starts a generation: it moves the metadata offset, the Raft epoch and all leader epochs
 * to the same multiple of `generationSize`. A new partition takes its leader epoch from the metadata offset, so every
 * stored entry and batch shows the generation that wrote it (docs/adr/0006-epoch-ids.md).
 */

/** The number of epochs in a generation. */
export const generationSize = 100_000_000

/** Returns the generation of a Raft epoch or a leader epoch. */
export function generationOf(epoch: number): number {
  return Math.floor(Math.max(0, epoch) / generationSize)
}
