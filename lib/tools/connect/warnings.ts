/** A bounded set of warnings for a task's status. */

const maxWarnings = 100

/** The latest warning on each subject. */
export class Warnings {
  readonly #messages = new Map<string, string>()
  #hasOmitted = false

  get messages(): readonly string[] {
    return [...this.#messages.values(), ...(this.#hasOmitted ? ['older warnings are in the log'] : [])]
  }

  /** Adds or replaces a warning. Returns false if it is already known. */
  set(subject: string, text: string): boolean {
    if (this.#messages.get(subject) === text) return false
    this.#messages.set(subject, text)
    const [oldest = ''] = this.#messages.keys()
    if (this.#messages.size > maxWarnings) this.#hasOmitted = this.#messages.delete(oldest)
    return true
  }

  delete(subject: string): void {
    this.#messages.delete(subject)
  }
}
