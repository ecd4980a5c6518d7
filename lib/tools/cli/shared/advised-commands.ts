/**
 * Adds the flags that selected the cluster to advised commands that delete, reset or skip. Without them, a command that
 * the user copies would run on the default cluster, where a group or topic of the same name may exist.
 */

/** The start of a command that can discard something in a cluster, followed by its arguments. */
const advised =
  /samsa (?:cluster decommission|config set topic|group (?:delete-offsets|reset)|leader elect --unclean|quorum remove-voter|schema takeover|stream skip|transaction abort) (?:\\.|'[^'\n]*'|[^"\n])+|samsa reassign cancel/g

let clusterFlags = ''

/** Sets the flags of the running command, each preceded by a space. */
export function setAdvisedCluster(flags: string): void {
  clusterFlags = flags
}

/** Completes the advised commands in a message, unless they already select a cluster. */
export function withAdvisedCluster(message: string): string {
  if (clusterFlags === '') return message
  return message.replace(advised, (command) =>
    / --(bootstrap|profile|dir) /.test(command) ? command : command + clusterFlags,
  )
}
