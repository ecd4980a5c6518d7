/** Converts Apache Kafka's protocol definitions to the tables with which test/protocol compares Samsa's schemas. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const [output, kafka43, kafka44] = process.argv.slice(2)
if (kafka44 === undefined) {
  console.error('Usage: node bin/build/kafka-tables.js OUTPUT_FOLDER CHECKOUT_OF_KAFKA_4.3 CHECKOUT_OF_KAFKA_4.4')
  process.exit(2)
}

/** Reads the message definitions of a module of Kafka, which are JSON with line comments. */
function messagesOf(checkout, module) {
  const folder = join(checkout, module, 'src/main/resources/common/message')
  const withoutComments = (text) => text.replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*/g, (_, string) => string ?? '')
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(withoutComments(readFileSync(join(folder, name), 'utf8'))))
}

function apisOf(checkout) {
  const messages = messagesOf(checkout, 'clients')
  return messages
    .filter(({ type }) => type === 'request')
    .map((request) => ({
      apiKey: request.apiKey,
      name: request.name.replace(/Request$/, ''),
      validVersions: request.validVersions,
      latestVersionUnstable: request.latestVersionUnstable ?? false,
      request,
      response: messages.find(({ type, apiKey }) => type === 'response' && apiKey === request.apiKey),
    }))
}

/** Lists the error codes. An error is retriable if its exception is a subclass of RetriableException. */
function errorsOf(checkout) {
  const folder = join(checkout, 'clients/src/main/java/org/apache/kafka')
  const sources = readdirSync(folder, { recursive: true })
    .filter((path) => path.endsWith('Exception.java'))
    .map((path) => readFileSync(join(folder, path), 'utf8'))
  const parents = new Map(sources.map((source) => /class (\w+)\s+extends (\w+)/.exec(source)?.slice(1) ?? []))
  const isRetriable = (name) => name === 'RetriableException' || (name !== undefined && isRetriable(parents.get(name)))
  const table = readFileSync(join(folder, 'common/protocol/Errors.java'), 'utf8')
  return [...table.matchAll(/^\s+([A-Z_\d]+)\((-?\d+),[^]*?(?:(\w+)::new|-> null)/gm)].map(
    ([, name, code, exception]) => ({ code: Number(code), name, retriable: isRetriable(exception) }),
  )
}

const messages = {
  apis: apisOf(kafka43),
  apisNewOrChangedIn44: apisOf(kafka44),
  data: messagesOf(kafka43, 'clients').filter(({ type }) => type === 'data'),
  internal: {
    groupCoordinator: messagesOf(kafka43, 'group-coordinator'),
    transactionCoordinator: messagesOf(kafka43, 'transaction-coordinator'),
    shareCoordinator: messagesOf(kafka43, 'share-coordinator'),
  },
}
mkdirSync(output, { recursive: true })
writeFileSync(join(output, 'messages.json'), JSON.stringify(messages))
writeFileSync(join(output, 'errors.json'), JSON.stringify({ errors: errorsOf(kafka43) }))
