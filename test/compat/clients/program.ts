/**
 * Runs a client program, which is a thin wrapper around one client library. Its last three arguments are a role, the
 * bootstrap addresses and a topic. The topic's name is also the group id and the transactional id.
 *
 *   produce    For each input line `send KEY:VALUE …`, writes the records with acks=all, and prints `done`.
 *   transact   Does the same for `commit KEY:VALUE …` and `abort KEY:VALUE …`, in one transaction per line.
 *   probe      Like `produce`, with a delivery timeout of 2 s and no idempotence. Prints `failed ERROR` on errors.
 *   consume    Joins the group, and prints `record PARTITION OFFSET KEY:VALUE` for each committed record.
 *
 * When its input is closed, a program commits its offsets, closes the client and exits with code 0.
 */
import { type Child, startChild } from '../../support/children.ts'
import { until, within } from '../../support/waiting.ts'

export type Command = readonly [program: string, ...args: string[]]
export type Role = 'produce' | 'transact' | 'probe' | 'consume'

/** A record, as `KEY:VALUE`, and its position in the topic. */
export interface PlacedRecord {
  readonly partition: number
  readonly offset: number
  readonly text: string
}

/** A running client program. */
export class ClientProgram {
  readonly #role: Role
  readonly #child: Child
  #linesWritten = 0

  private constructor(role: Role, child: Child) {
    this.#role = role
    this.#child = child
  }

  static async start([program, ...args]: Command, role: Role, bootstrap: string, topic: string) {
    return new ClientProgram(role, await startChild(program, [...args, role, bootstrap, topic]))
  }

  /** The records that the program has consumed so far, in order. */
  get records(): PlacedRecord[] {
    return [...this.#child.stdout().matchAll(/^record (\d+) (\d+) (\S+)\n/gm)].map(
      ([, partition, offset, text = '']) => ({ partition: Number(partition), offset: Number(offset), text }),
    )
  }

  /** The end of the program's log. */
  get log(): string {
    const lines = `${this.#child.stdout()}${this.#child.stderr()}`.split('\n')
    const logged = lines.filter((line) => !/^(done$|record |$)/.test(line))
    return logged
      .slice(-20)
      .map((line) => `${this.#role}: ${line.slice(0, 400)}\n`)
      .join('')
  }

  /** Writes records, and resolves when the cluster has acknowledged them. */
  async write(verb: 'send' | 'commit' | 'abort', records: readonly string[]): Promise<void> {
    this.#child.process.stdin?.write(`${verb} ${records.join(' ')}\n`)
    const count = ++this.#linesWritten
    await this.#until(`"${verb}" is done`, () => this.#child.stdout().match(/^done$/gm)?.length === count)
  }

  /** Sends a record in the role `probe`, and resolves with the client's error, or undefined if there was none. */
  async probe(record: string): Promise<string | undefined> {
    const printed = this.#child.stdout().length
    await this.write('send', [record])
    return /^failed (.*)/m.exec(this.#child.stdout().slice(printed))?.[1]
  }

  /** Waits until the program has consumed all of these records. */
  async consumed(records: readonly string[]): Promise<void> {
    await this.#until(`${records.length} records are consumed`, () => {
      const strings = new Set(this.records.map(({ text }) => text))
      return records.every((text) => strings.has(text))
    })
  }

  /** Closes the program's input, and throws unless the program then exits with code 0. */
  async close(): Promise<void> {
    this.#child.process.stdin?.end()
    const { code, signal } = await within(`the ${this.#role} program exits`, this.#child.ended)
    if (code !== 0) throw new Error(`the ${this.#role} program exited with ${code ?? signal}`)
  }

  /** Ends the program, if it is still running. */
  async kill(): Promise<void> {
    // A wrapper script stops its own children when its input is closed.
    this.#child.process.stdin?.end()
    await within('the program exits', this.#child.ended, 3000).catch(() => this.#child.process.kill('SIGKILL'))
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    const isMet = (): boolean => {
      if (this.#child.ending() !== undefined) throw new Error(`the ${this.#role} program exited before ${what}`)
      return condition()
    }
    await until(what, isMet, 120_000)
  }
}
