/** Reads Kafka's message definitions and error codes from its published jars. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { classPath, installKafka, kafkaVersion } from '../bench/apache-kafka.ts'
import { runChild, stdoutOf } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'

const modules = ['clients', 'group-coordinator', 'transaction-coordinator', 'share-coordinator']
const resources = 'common/message'

const withoutComments = (text: string): string =>
  text.replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*/g, (_, string) => string ?? '')

async function readMessages(libs: string) {
  const cwd = await temporaryFolder()
  try {
    for (const module of modules)
      stdoutOf(
        'jar',
        await runChild('jar', ['xf', join(libs, `kafka-${module}-${kafkaVersion}.jar`), resources], { cwd }),
      )
    return readdirSync(join(cwd, resources))
      .filter((name) => name.endsWith('.json'))
      .map((name) => JSON.parse(withoutComments(readFileSync(join(cwd, resources, name), 'utf8'))))
  } finally {
    await removeFolder(cwd)
  }
}

/** Returns undefined if Java or Maven is missing. */
export async function readKafkaDefinitions() {
  const libs = await installKafka()
  if (libs === undefined) return undefined
  const messages = await readMessages(libs)
  const apis = messages
    .filter(({ type }) => type === 'request')
    .map((request) => ({
      ...request,
      name: request.name.replace(/Request$/, ''),
      request,
      response: messages.find(({ type, apiKey }) => type === 'response' && apiKey === request.apiKey),
    }))
  const listed = stdoutOf('java', await runChild('java', [...classPath(libs), 'test/protocol/ListErrors.java']))
  return { messages, apis, errors: listed.match(/^\{.*/gm).map((line) => JSON.parse(line)) }
}
