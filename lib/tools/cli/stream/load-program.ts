/** Loads a stream application from a file. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Cluster } from '../../../client/cluster.ts'
import type { Graph } from '../../streams/core/graph.ts'
import { exit, Failure, readFailure, systemCode, usageFailure } from '../../common/failure.ts'
import type { Statement } from '../../../sql/syntax.ts'

/** The programs of a file. A JavaScript file has one, and a SQL file has one for each statement. */
export interface ProgramFile {
  readonly graphs: readonly Graph[]
  /** All statements of a SQL file. */
  readonly statements?: readonly Statement[]
  /** Prepares the cluster before the programs run. Throws Failure. */
  readonly prepare?: (cluster: Cluster, registryUrl: string | undefined, timeoutMs: number) => Promise<void>
  /** Adapts a message of the stream operators to the language of the file. */
  readonly reword?: (message: string) => string
}

/** Loads all programs of a file, or the one that is named `only`. Throws Failure. */
export async function loadPrograms(file: string, only?: string): Promise<ProgramFile> {
  const loaded = /\.sql$/i.test(file)
    ? await (await import('../sql/sql-file.ts')).loadSqlFile(file, only)
    : { graphs: [await loadModule(file)] }
  const graphs = loaded.graphs.filter(({ name }) => name === (only ?? name))
  if (graphs.length > 0) return { ...loaded, graphs }
  throw usageFailure(`${file} has no program "${only}".`, `It has ${loaded.graphs.map(({ name }) => name).join(', ')}.`)
}

async function loadModule(file: string): Promise<Graph> {
  let module: { readonly default?: unknown }
  try {
    module = (await import(pathToFileURL(resolve(file)).href)) as typeof module
  } catch (error) {
    throw loadFailure(file, error)
  }
  // `instanceof` cannot be used, because the file may import a different installation of this package.
  const program = module.default as { readonly graph?: Graph } | undefined
  if (program?.graph?.steps !== undefined) return program.graph
  throw usageFailure(
    `the default export of ${file} is not a stream application.`,
    'Export the result of program(), as in "export default program(\'fraud\')".',
  )
}

function loadFailure(file: string, error: unknown): Failure {
  const code = systemCode(error)
  if (code === 'ERR_MODULE_NOT_FOUND' && String(error).includes(`'${resolve(file)}'`))
    return readFailure(file, Object.assign(new Error(), { code: 'ENOENT' }))
  const advice =
    code === 'ERR_UNKNOWN_FILE_EXTENSION'
      ? 'Running TypeScript requires Node.js 22.18 or later. Use a JavaScript file, or set NODE_OPTIONS="--import tsx" with tsx installed.'
      : undefined
  const detail = error instanceof Error ? error.stack : undefined
  return new Failure(exit.failed, `${file} cannot be loaded: ${String(error)}`, { advice, detail, cause: error })
}
