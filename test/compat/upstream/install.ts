/** Downloads Kafka's compiled tests, and builds the Java agent that replaces their brokers with Samsa's nodes. */
import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { classPath, kafkaArtifacts, kafkaVersion } from '../../bench/apache-kafka.ts'
import { runChild, stdoutOf } from '../../support/children.ts'
import { installJars } from '../../support/maven.ts'

export const adapter = resolve('test/compat/upstream/adapter')

const testedModules = ['kafka_2.13', 'kafka-server', 'kafka-tools']
const fixtures = ['clients', 'server', 'server-common', 'storage', 'metadata', 'group-coordinator', 'streams']
const ofKafka = (module: string): string => `org.apache.kafka:${module}:${kafkaVersion}`
const output = async (program: string, ...args: string[]) => stdoutOf(program, await runChild(program, args))

/** Returns the folder of the jars. */
export async function installTests(): Promise<string> {
  const libraries = [
    'org.ow2.asm:asm-commons:9.9',
    'org.hamcrest:hamcrest:3.0',
    'org.mockito:mockito-core:5.20.0',
    'org.bouncycastle:bcpkix-jdk18on:1.84',
  ]
  const libs = await installJars(
    'upstream-jars',
    [...kafkaArtifacts([...testedModules, 'kafka-streams']), ...libraries],
    [
      ...['kafka-test-common-runtime', 'kafka-test-common-internal-api'].map(ofKafka),
      ...[...testedModules, 'kafka-clients'].map((module) => `${ofKafka(module)}:test`),
      ...fixtures.map((module) => `${ofKafka(`kafka-${module}`)}:test-fixtures`),
      'org.junit.platform:junit-platform-console-standalone:1.14.5',
    ],
  )
  assert(libs !== undefined, 'Install a JDK 17 or newer, and Maven.')
  return libs
}

/** Returns the qualified names of all test classes, including those with only unit tests. */
export async function listClasses(libs: string): Promise<readonly string[]> {
  const lists = await Promise.all(
    testedModules.map((module) => output('jar', 'tf', join(libs, `${module}-${kafkaVersion}-test.jar`))),
  )
  return lists.flatMap((list) => list.match(/^[\w/$]+Test(?=\.class$)/gm)).map((path) => path.replaceAll('/', '.'))
}

/** Builds the agent in a folder, and returns the path of its jar. */
export async function buildAgent(libs: string, folder: string): Promise<string> {
  const [classes, manifest, jar] = ['classes', 'manifest', 'agent.jar'].map((name) => join(folder, name))
  const services = join(classes, 'META-INF/services')
  await mkdir(services, { recursive: true })
  await writeFile(join(services, 'org.junit.jupiter.api.extension.Extension'), 'samsa.upstream.Runner\n')
  await writeFile(manifest, 'Premain-Class: samsa.upstream.Agent\n')
  const sources = (await readdir(adapter)).filter((name) => name.endsWith('.java')).map((name) => join(adapter, name))
  await output('javac', '-J-XX:TieredStopAtLevel=1', '-proc:none', ...classPath(libs), '-d', classes, ...sources)
  await output('jar', 'cfm', jar, manifest, '-C', classes, '.')
  return jar
}
