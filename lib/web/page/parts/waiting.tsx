/** A placeholder shown until data arrives, because an empty list would look like an empty cluster. */
export function Waiting() {
  return <p class="quiet waiting">Waiting for a response …</p>
}
