/** Rejects the unknown fields that would change the meaning of a request. Clients send others, which are ignored. */
import { nearest } from '../../../common/nearest.ts'
import { RestFailure } from './failure.ts'

/** Creates the error for a request that cannot be honoured. */
export function unprocessable(message: string): RestFailure {
  return new RestFailure(422, 422, message)
}

const lettersOf = (name: string): string => name.toLowerCase().replaceAll(/[^a-z]/g, '')

/** Throws RestFailure if a field looks like a misspelling of a known field that is absent. */
export function rejectMisspelled(given: readonly string[], known: readonly string[]): void {
  for (const name of given) {
    if (known.includes(name) || name.length > 50) continue
    const isMeant = (field: string): boolean =>
      lettersOf(name) === lettersOf(field) || nearest(lettersOf(name), [lettersOf(field)], 1) !== undefined
    const meant = known.find((field) => !given.includes(field) && isMeant(field))
    if (meant !== undefined) throw unprocessable(`Unknown field "${name}". Did you mean "${meant}"?`)
  }
}
