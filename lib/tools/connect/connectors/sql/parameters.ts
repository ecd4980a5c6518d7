/** The parameters of a database URL. Each one must be read or accepted explicitly, so that none is silently ignored. */
import { nearest } from '../../../../common/nearest.ts'

/** A set of parameters whose names are matched case-insensitively. Its methods throw for invalid values. */
export class UrlParameters {
  /** The parameters, keyed by lowercase name. If a name is repeated, the last value wins, as in the JDBC drivers. */
  readonly #given: ReadonlyMap<string, readonly [name: string, value: string]>
  readonly #known = new Map<string, string>()

  constructor(entries: Iterable<readonly [name: string, value: string]>) {
    this.#given = new Map(Array.from(entries, (entry) => [entry[0].toLowerCase(), entry]))
  }

  /** Returns the value of a parameter that has any of these names. */
  text(...names: readonly string[]): string | undefined {
    return this.#entry(names)?.[1]
  }

  /** Returns what the value of a parameter stands for in `meanings`, whose keys are matched case-insensitively. */
  choice<T>(meanings: Readonly<Record<string, T>>, ...names: readonly string[]): T | undefined {
    const [name, value] = this.#entry(names) ?? []
    if (value === undefined) return undefined
    const key = Object.keys(meanings).find((candidate) => candidate.toLowerCase() === value.toLowerCase())
    if (key !== undefined) return meanings[key]
    const allowed = Object.keys(meanings).filter(Boolean).join(', ')
    throw new Error(`The connection parameter "${name}" does not support the value "${value}". Use one of: ${allowed}.`)
  }

  /** Returns the value of a parameter that must be one of `values`. */
  oneOf<const T extends string>(values: readonly T[], ...names: readonly string[]): T | undefined {
    return this.choice(Object.fromEntries(values.map((value) => [value, value])), ...names)
  }

  /** Returns a boolean parameter. A name without a value means true. */
  flag(...names: readonly string[]): boolean | undefined {
    return this.choice({ true: true, false: false, yes: true, no: false, 1: true, 0: false, '': true }, ...names)
  }

  /** Returns a parameter that must be a non-negative integer. */
  count(...names: readonly string[]): number | undefined {
    const [name, value] = this.#entry(names) ?? []
    if (value === undefined || /^\d{1,9}$/.test(value)) return value === undefined ? undefined : Number(value)
    throw new Error(`The connection parameter "${name}" must be a non-negative integer, not "${value}".`)
  }

  /** Accepts parameters with any value. */
  accept(names: readonly string[]): void {
    this.#entry(names)
  }

  /**
   * Throws if there is a parameter that no other method has asked for. Values are omitted, since they may be secret.
   */
  rejectOthers(): void {
    const others = [...this.#given].flatMap(([key, [name]]) => (this.#known.has(key) ? [] : name))
    const [first] = others
    if (first === undefined) return
    const names = others.map((name) => `"${name}"`).join(', ')
    const near = this.#known.get(nearest(first, this.#known.keys(), 2) ?? '')
    const advice = near === undefined ? 'Remove it.' : `Did you mean "${near}"?`
    throw new Error(
      others.length === 1
        ? `The connection parameter ${names} is not supported. ${advice}`
        : `The connection parameters ${names} are not supported. Remove them.`,
    )
  }

  #entry(names: readonly string[]): readonly [name: string, value: string] | undefined {
    for (const name of names) this.#known.set(name.toLowerCase(), name)
    return names.map((name) => this.#given.get(name.toLowerCase())).find((entry) => entry !== undefined)
  }
}
