/** A certificate authority and certificates for tests, generated with the openssl command. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findProgram } from '../../lib/platform/process-trees.ts'

const run = promisify(execFile)

/** The reason to skip tests that need openssl, or false if it is installed. */
export const withoutOpenssl = findProgram('openssl') === undefined && 'openssl is not installed'

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']

/** A certificate authority that keeps its files in a folder. */
export class Authority {
  readonly #folder: string
  readonly #name: string

  private constructor(folder: string, name: string) {
    this.#folder = folder
    this.#name = name
  }

  static async create(folder: string, name = 'authority'): Promise<Authority> {
    const authority = new Authority(folder, name)
    await authority.#openssl([
      'req',
      '-x509',
      ...newKey,
      ...['-keyout', `${name}.key`, '-out', `${name}.pem`, '-subj', `/CN=${name}`, '-days', '2'],
    ])
    return authority
  }

  /** Path of the CA certificate. */
  get path(): string {
    return join(this.#folder, `${this.#name}.pem`)
  }

  /** Signs a certificate for 127.0.0.1, and returns the path of a PEM file with the certificate and its key. */
  async sign(
    subject: string,
    file: string,
    { end = '20490101000000Z', purposes }: { readonly end?: string; readonly purposes?: string } = {},
  ): Promise<string> {
    const path = join(this.#folder, `${file}.pem`)
    await this.#openssl(['req', '-new', ...newKey, '-keyout', `${file}.key`, '-out', `${file}.csr`, '-subj', subject])
    writeFileSync(join(this.#folder, 'index.txt'), '')
    writeFileSync(
      join(this.#folder, 'ca.cnf'),
      `[ca]\ndefault_ca=one\n[one]\ndatabase=index.txt\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=any\npreserve=yes\nx509_extensions=own\n[any]\nO=optional\nOU=optional\nCN=supplied\n[own]\nsubjectAltName=IP:127.0.0.1,DNS:localhost\nbasicConstraints=CA:FALSE\n${purposes === undefined ? '' : `extendedKeyUsage=${purposes}\n`}`,
    )
    await this.#openssl([
      ...[
        'ca',
        '-batch',
        '-notext',
        '-config',
        'ca.cnf',
        '-cert',
        `${this.#name}.pem`,
        '-keyfile',
        `${this.#name}.key`,
      ],
      ...['-in', `${file}.csr`, '-out', `${file}.crt`, '-startdate', '20200101000000Z', '-enddate', end],
    ])
    const parts = ['key', 'crt'].map((ending) => readFile(join(this.#folder, `${file}.${ending}`), 'utf8'))
    writeFileSync(path, (await Promise.all(parts)).join(''))
    return path
  }

  async #openssl(args: readonly string[]): Promise<void> {
    await run('openssl', args, { cwd: this.#folder })
  }
}
