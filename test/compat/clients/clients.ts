/** The clients that Samsa is tested with, and their installation into node_modules/.cache. */
import { join, resolve } from 'node:path'
import { classPath, installKafka } from '../../bench/apache-kafka.ts'
import { runChild } from '../../support/children.ts'
import type { Command } from './program.ts'

/** The programs that a group of clients needs, and the installation of their libraries. */
export interface Toolchain {
  /** Commands that succeed if the toolchain is installed. */
  readonly checks: readonly Command[]
  /** Installs the libraries, and returns the command that a client's arguments are appended to. */
  install(): Promise<Command>
}

export interface Client {
  readonly name: string
  readonly toolchain: Toolchain
  readonly args: readonly string[]
  /** Whether the program uses an idempotent producer, so that a retry must not duplicate or reorder records. */
  readonly isIdempotent: boolean
  /** Whether the program has the role `transact`. */
  readonly hasTransactions: boolean
  /** Matches the error of a send that has timed out. Only programs with the role `probe` have it. */
  readonly timeoutError?: RegExp
}

const source = (path: string): string => resolve('test/compat/clients', path)
const cache = resolve('node_modules/.cache/clients')

async function run([program, ...args]: Command, cwd = '.'): Promise<void> {
  const { code, stdout, stderr } = await runChild(program, args, { cwd })
  if (code !== 0) throw new Error(`"${program} ${args.join(' ')}" failed:\n${stdout}${stderr}`)
}

/** Returns the first check of a toolchain that fails, or undefined if the toolchain is installed. */
export async function failedCheck({ checks }: Toolchain): Promise<string | undefined> {
  for (const check of checks) {
    try {
      await run(check)
    } catch {
      return check.join(' ')
    }
  }
  return undefined
}

export const python: Toolchain = {
  checks: [['python3', '-c', 'import ensurepip']],
  async install() {
    const environment = join(cache, 'python')
    const program = join(environment, 'bin/python')
    await run(['python3', '-m', 'venv', environment])
    await run([program, '-m', 'pip', 'install', '--requirement', source('python/requirements.txt')])
    // -B: do not write bytecode into the source tree.
    return [program, '-B']
  },
}

const java: Toolchain = {
  checks: [
    ['javac', '-version'],
    ['mvn', '-version'],
  ],
  async install() {
    const libs = await installKafka()
    if (libs === undefined) throw new Error('Java or Maven is missing.')
    const classes = join(cache, 'java')
    await run(['javac', '-proc:none', ...classPath(libs), '-d', classes, source('java/WithJavaClient.java')])
    return ['java', '-XX:TieredStopAtLevel=1', '-cp', `${classes}:${libs}/*`, 'WithJavaClient']
  },
}

const go: Toolchain = {
  checks: [['go', 'version']],
  async install() {
    const program = join(cache, 'go-clients')
    await run(['go', 'build', '-buildvcs=false', '-o', program, '.'], source('go'))
    return [program]
  },
}

const kcat: Toolchain = { checks: [['kcat', '-V']], install: () => Promise.resolve(['bash']) }

/** The Node.js clients are development dependencies of the project. */
const node: Toolchain = { checks: [], install: () => Promise.resolve([process.execPath]) }

function client(name: string, toolchain: Toolchain, argument: string, limits: Partial<Client> = {}): Client {
  return { name, toolchain, args: [argument], isIdempotent: true, hasTransactions: true, ...limits }
}

export const clients: readonly Client[] = [
  client('confluent-kafka', python, source('python/with_confluent_kafka.py'), { timeoutError: /_MSG_TIMED_OUT/ }),
  // kcat has no command that aborts a transaction.
  client('kcat', kcat, source('with-kcat.sh'), { hasTransactions: false }),
  client('java', java, 'classic', { timeoutError: /TimeoutException|NetworkException/ }),
  client('java-kip-848', java, 'consumer'),
  client('franz-go', go, 'franz-go', { timeoutError: /timed out|i\/o timeout/ }),
  client('sarama', go, 'sarama', { isIdempotent: false }),
  client('kafka-go', go, 'kafka-go', { isIdempotent: false, hasTransactions: false }),
  client('kafka-python', python, source('python/with_kafka_python.py')),
  client('aiokafka', python, source('python/with_aiokafka.py')),
  client('kafkajs', node, source('node/with-kafkajs.js'), { isIdempotent: false }),
  client('platformatic', node, source('node/with-platformatic.js'), { isIdempotent: false }),
]
