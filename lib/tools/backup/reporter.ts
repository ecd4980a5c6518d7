/** How the operations on backups inform their user. */

/** The amount of work that is done. */
export interface Tally {
  records: number
  bytes: number
  /** An estimate of the final value of `bytes`. */
  expectedBytes: number
  /** The name of a preliminary step, for which there is no estimate. */
  readonly activity?: string
}

/** Receives progress and warnings. */
export interface Reporter {
  readonly progress: (tally: Readonly<Tally>) => void
  readonly warn: (text: string) => void
}
