/** The type of a planted bug. */

/** A planted bug, defined by edits to one source file. */
export interface Mutant {
  readonly name: string
  /** Describes the bug, and where it has occurred. */
  readonly about: string
  /** Path relative to the repository root. */
  readonly file: string
  /** Source strings that must each occur exactly once in the file, and their replacements. */
  readonly edits: readonly (readonly [find: string, replace: string])[]
}
