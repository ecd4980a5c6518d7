/**
 * Makes calls with a real client library. Its program reads lines of "NUMBER CALL CLIENT BOOTSTRAP ARGUMENTS", runs
 * them concurrently, and prints "NUMBER ok RESULT" or "NUMBER error TEXT". A client is created by its first call.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { classPath, installKafka } from '../../bench/apache-kafka.ts'
import { type Child, startChild } from '../../support/children.ts'
import { python } from '../clients/clients.ts'
import type { Command } from '../clients/program.ts'

const folder = 'test/compat/releases'

/** Installs the libraries, and returns the command of each one's program. */
export async function installLibraries(): Promise<Record<string, Command>> {
  const libs = await installKafka()
  if (libs === undefined) throw new Error('Java or Maven is missing.')
  const classes = resolve('node_modules/.cache/clients/java')
  execFileSync('javac', ['-proc:none', ...classPath(libs), '-d', classes, `${folder}/Calls.java`], { stdio: 'inherit' })
  // A logging backend would take more CPU time to start than the calls need.
  const jars = readdirSync(libs).flatMap((name) =>
    /^(kafka-clients|slf4j-api)-/.test(name) ? resolve(libs, name) : [],
  )
  return {
    java: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', [classes, ...jars].join(':'), 'Calls'],
    librdkafka: [...(await python.install()), `${folder}/calls.py`],
    kafkajs: [process.execPath, `${folder}/calls.js`],
  }
}

export class Library {
  readonly #command: Command
  readonly #pending = new Map<string, { resolve(result: string): void; reject(error: Error): void }>()
  #child: Promise<Child> | undefined
  #count = 0
  /** The number of times that the program has crashed, which discards its clients. */
  crashes = 0

  constructor(command: Command) {
    this.#command = command
  }

  /** Rejects with the error that the application got. The program is restarted after a crash. */
  async call(...words: readonly (string | number)[]): Promise<string> {
    const child = await (this.#child ??= this.#start())
    const number = String(this.#count++)
    child.process.stdin.write(`${number} ${words.join(' ')}\n`)
    return new Promise((resolve, reject) => this.#pending.set(number, { resolve, reject }))
  }

  async #start(): Promise<Child> {
    const [program, ...args] = this.#command
    const child = await startChild(program, args)
    createInterface(child.process.stdout).on('line', (line) => {
      const [, number = '', status, text] = /^(\d+) (ok|error) (.*)/.exec(line) ?? []
      if (status === 'ok') this.#pending.get(number)?.resolve(text)
      else this.#pending.get(number)?.reject(new Error(text))
      this.#pending.delete(number)
    })
    void child.ended.then(({ code, signal }) => {
      this.#child = undefined
      this.crashes++
      const error = new Error(`the program ended with ${code ?? signal}: ${child.stderr().slice(-200)}`)
      for (const { reject } of this.#pending.values()) reject(error)
      this.#pending.clear()
    })
    return child
  }
}
