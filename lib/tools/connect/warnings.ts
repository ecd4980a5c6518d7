/** A bounded set of warnings for a task's status. */

const maxWarnings = 100

/** The latest warning on each subject. */
export class Warnings {
  readonly #texts = new Map<string, string>()
  #hasOmitted = false

  get texts(): readonly string[] {
    return [...this.#texts.values(), ...(this.#hasOmitted ? ['older warnings are in the log'] : [])]
  }

  /** Adds or replaces a warning. Returns false if it is already known. */
  set(subject: string, text: string): boolean {
    if (this.#texts.get(subject) === text) return false
    this.#texts.set(subject, text)
    const [oldest = ''] = this.#texts.keys()
    if (this.#texts.size > maxWarnings) this.#hasOmitted = this.#texts.delete(oldest)
    return true
  }

  delete(subject: string): void {
    this.#texts.delete(subject)
  }
}
