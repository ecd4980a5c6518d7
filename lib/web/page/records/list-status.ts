/** The status message of a record list that is empty or incomplete. */

/** The relevant part of the response of `/api/topics/TOPIC/records`. */
export interface Listed {
  readonly records: readonly unknown[]
  /** The partitions that are missing, each with the leader that did not respond. */
  readonly silent: readonly { readonly partition: number; readonly leader: number }[]
}

/**
 * Returns the status message, or an empty string. `from` is the start position, which is empty for the newest records.
 */
export function statusOf({ silent, records }: Listed, from: string): string {
  if (silent.length > 0) {
    const nodes = [...new Set(silent.map(({ leader }) => (leader < 0 ? 'a new leader' : `node ${leader}`)))]
    const partitions = `partition${silent.length === 1 ? '' : 's'} ${silent.map(({ partition }) => partition).join(', ')}`
    return `Waiting for ${nodes.join(' and ')}: records of ${partitions} are missing.`
  }
  if (records.length > 0) return ''
  return from === '' ? 'No records yet.' : 'No records from this position on.'
}
