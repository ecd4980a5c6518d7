/** The line protocol between the test and a client program. See ../program.ts. */
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'

/** Yields the verb and the records of each input line, and reports it as done when the caller continues. */
export async function* batches() {
  for await (const line of createInterface({ input: process.stdin })) {
    const [verb, ...words] = line.split(' ')
    yield { verb, records: words.map((word) => word.split(':')).map(([key, value]) => ({ key, value })) }
    console.log('done')
  }
}

export function printRecord(partition, { offset, key, value }) {
  console.log(`record ${partition} ${offset} ${key}:${value}`)
}

export const endOfInput = () => text(process.stdin)

/** Calls the function of the role that the command line names. */
export function run(roles) {
  const [role, bootstrap, topic] = process.argv.slice(2)
  return roles[role](bootstrap.split(','), topic)
}
