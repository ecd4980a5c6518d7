/** The public API for testing persistent SQL queries. */
import { warn } from '../../common/system-deps.ts'
import { locate, SqlError } from '../../sql/syntax.ts'
import type { Program } from './program.ts'
import { sqlPrograms } from './sql-programs.ts'

/** Options for `sql()`. */
export interface SqlOptions {
  /** Receives warnings about the data, such as failed conversions. By default, they are process warnings. */
  readonly onWarning?: (text: string) => void
}

/**
 * Compiles the text of a `.sql` file for `trial`. Returns one program for each statement.
 *
 * @throws {SyntaxError} If a statement is invalid. The message names the line and column.
 */
export function sql(text: string, { onWarning = warn }: SqlOptions = {}): Program[] {
  try {
    const deps = {
      schemas: () => undefined,
      onWarning: (warning: string, name: string) => onWarning(`${name}: ${warning}`),
    }
    return sqlPrograms(text, deps).map(({ program }) => program)
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const { place, excerpt } = locate(text, error)
    throw new SyntaxError(`${place}: ${error.message}\n${excerpt}`, { cause: error })
  }
}
