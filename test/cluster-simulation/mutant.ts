/** The form of a planted bug. */

/** One bug. */
export interface Mutant {
  readonly name: string
  /** What is wrong, and where the bug occurred. */
  readonly about: string
  /** Path from the root. */
  readonly file: string
  /** Texts that occur once in the file, and their replacements. */
  readonly edits: readonly (readonly [find: string, replace: string])[]
}
