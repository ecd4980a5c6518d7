/** The services of the verdict benchmark. Each has a correct and a faulty variant, whose labels are model-labelled. */
import { join, resolve } from 'node:path'
import { classPath, installKafka } from '../apache-kafka.ts'
import { python } from '../../compat/clients/clients.ts'
import { runChild } from '../../support/children.ts'

/** A service, and the options of `samsa chaos app` that describe it. `PORT` stands for a free port. */
export interface Service {
  readonly name: string
  readonly language: keyof typeof installers
  readonly options: readonly string[]
}

/** Installs the libraries of a language, and returns the command that a service's name is appended to. */
export const installers = {
  node: () => Promise.resolve([process.execPath, resolve('dist-test/tools/cli/chaos/services.fixture.js')]),
  python: async () => [...(await python.install()), resolve('test/bench/verdicts/services.py')],
  async java() {
    const [libs, classes] = [await installKafka(), resolve('node_modules/.cache/verdicts')]
    if (libs === undefined) throw new Error('Java or Maven is missing.')
    const source = 'test/bench/verdicts/Services.java'
    const { code, stderr } = await runChild('javac', ['-proc:none', ...classPath(libs), '-d', classes, source])
    if (code !== 0) throw new Error(stderr)
    return ['java', '-XX:TieredStopAtLevel=1', '-cp', `${classes}:${join(resolve(libs), '*')}`, 'Services']
  },
}

/** The PostgreSQL tables of the Node.js services. */
export const tables = `create table invoices (id int primary key); create table processed (id int primary key);
  create table balances (account text primary key, cents int); create table orders (id int, sent boolean)`

const psql = (query: string): string => `psql "$DATABASE_URL" -Atc "${query}"`
const sqlite = (query: string): string => `sqlite3 -cmd ".timeout 5000" shop.db "${query}"`
const words = (text: string): readonly string[] => text.split(' ')
const copies = words('--in orders --out invoices')
const atLeastOnce = words('--expect at-least-once')
const slowStart = words('--start 60')
const database = words('--dependency DATABASE_URL')
const webhook = [...words('--in orders --dependency WEBHOOK_URL'), '--result', 'cat received.log', ...atLeastOnce]

export const services: readonly Service[] = [
  { name: 'billing', language: 'node', options: copies },
  {
    name: 'sink',
    language: 'node',
    options: ['--in', 'orders', ...database, '--result', psql('select id from invoices')],
  },
  {
    name: 'balances',
    language: 'node',
    options: [
      ...words('--in payments --sample payments.csv --key-field account'),
      ...database,
      ...['--state', psql('select account, cents from balances'), '--reset', psql('truncate balances, processed')],
    ],
  },
  { name: 'notify', language: 'node', options: webhook },
  {
    name: 'shop',
    language: 'node',
    options: [
      ...words('--send http://127.0.0.1:PORT/orders --out orders'),
      ...[...atLeastOnce, ...database, '--result', psql('select id from orders')],
    ],
  },
  { name: 'enricher', language: 'python', options: [...copies, ...atLeastOnce] },
  { name: 'forwarder', language: 'python', options: [...copies, ...atLeastOnce] },
  { name: 'ledger', language: 'python', options: ['--in', 'orders', '--result', sqlite('select id from entries')] },
  {
    name: 'counter',
    language: 'python',
    options: [
      ...['--in', 'orders', '--reset', 'rm -f shop.db*'],
      ...['--check', `test "$(wc -l)" -eq "$(${sqlite('select count(*) from counted')})"`],
    ],
  },
  { name: 'caller', language: 'python', options: webhook },
  { name: 'invoicer', language: 'java', options: [...copies, ...slowStart] },
  { name: 'relay', language: 'java', options: [...copies, ...atLeastOnce, ...slowStart] },
]
