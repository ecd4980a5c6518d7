/** The part of a debug bundle that comes from one node. */

/** The state of a node. It contains neither secrets nor records. */
export interface NodeReport {
  /** The versions, the process, and the node's view of the quorum. */
  readonly node: { readonly quorum: { readonly voters: readonly { readonly id: number }[] } }
  /** The effective configs. Passwords, keys and unknown configs have no value. */
  readonly configs: readonly object[]
  /** The newest elections, and changes of the brokers' fencing, from the metadata log. */
  readonly elections: readonly object[]
  /** The metrics, in the Prometheus text format. */
  readonly metrics: string
  /** The newest log lines, as JSON lines. */
  readonly log: string
}

/** Removes the credentials and the query from all URLs in a string, because both may be secret. */
export function withoutUrlSecrets(text: string): string {
  return text.replaceAll(/:\/\/[^\s"\\]+/g, (url) =>
    url.replace(/^:\/\/[^?]*@/, '://[hidden]@').replace(/\?.*/, '?[hidden]'),
  )
}
