/** Errors that apply to one item of a request, such as a topic or a partition. */
import { type ErrorName, errorTable } from '../../common/errors.ts'
import { knownWord, message, optional, text, type ValueOf } from '../../common/message.ts'

const errorNames: readonly ErrorName[] = errorTable().map(({ name }) => name)

/** The wire format of an error, which applies to one item or to a whole request. */
export const itemErrorType = message({
  error: [1, knownWord(errorNames, 'UNKNOWN_SERVER_ERROR')],
  message: [2, text],
})

/** The error of one item. */
export type ItemError = ValueOf<typeof itemErrorType>

/** An optional error field, which is absent if the item succeeded. */
export const failed = optional(itemErrorType)
