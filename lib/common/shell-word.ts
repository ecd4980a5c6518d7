/** Quoting for the commands that messages suggest. */

/** Quotes a name for a POSIX shell if necessary. Group ids may contain any character. */
export function shellWord(name: string): string {
  return /^[\w.:@%+,/-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`
}
