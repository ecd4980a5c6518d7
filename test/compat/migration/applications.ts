/** Runs the Java applications that move from Kafka to Samsa, and reads the events that they print. */
import { delimiter, join } from 'node:path'
import { classPath } from '../../bench/apache-kafka.ts'
import { runChild, startChild, stdoutOf } from '../../support/children.ts'
import { until, within } from '../../support/waiting.ts'

/** Compiles the Streams application into `folder`, and returns a function that starts each application. */
export async function prepareApplications(libs: string, folder: string) {
  const compile = ['-proc:none', ...classPath(libs), '-d', folder, 'test/compat/migration/Digits.java']
  stdoutOf('javac', await runChild('javac', compile))
  const jvm = [
    '-Xmx256m',
    '-Dlog4j2.level=WARN',

    '-XX:+UseSerialGC',
    '-cp',
    join(libs, '*') + delimiter + folder,
  ]
  const java = async (line: string) => {
    const child = await startChild('java', [...jvm, ...line.split(' ')], { cwd: folder })
    const events = (name: string) =>
      (child.stdout().match(/^\{.*\}\n/gm) ?? [])
        .filter((text) => text.includes(`"${name}"`))
        .map((text) => JSON.parse(text))
    const hasPrinted = (name: string): boolean => {
      if (child.ending() !== undefined) throw new Error(`${line} exited`)
      return events(name).length > 0
    }
    return {
      events,
      printed: (name: string) =>
        until(`${line} prints ${name}`, () => hasPrinted(name), 180_000).catch(({ message }) => {
          throw new Error(`${message}\n${child.stdout().slice(-6000)}${child.stderr()}`)
        }),
      finished: async () =>
        stdoutOf(line, {
          ...(await within(line, child.ended, 120_000)),
          stdout: child.stdout(),
          stderr: child.stderr(),
        }),
      async stop(): Promise<void> {
        if (line.startsWith('Digits')) child.process.stdin.end()
        else child.process.kill('SIGTERM')
        await within(`${line} stops`, child.ended)
      },
    }
  }
  const tool = (name: string, flags: string) => java(`org.apache.kafka.tools.${name} ${flags}`)
  return {
    producer: (address: string, prefix: number) =>
      tool(
        'VerifiableProducer',
        `--bootstrap-server ${address} --topic events --throughput 100 --repeating-keys 7 --value-prefix ${prefix}`,
      ),
    consumer: (address: string, protocol: string, reset: string) =>
      tool(
        'VerifiableConsumer',
        `--bootstrap-server ${address} --topic events --group-id ${protocol}-readers --group-protocol ${protocol} --reset-policy ${reset} --verbose`,
      ),
    /** Copies the records that partition 0 has when it starts, and aborts some of its transactions. */
    copier: (address: string) =>
      tool(
        'TransactionalMessageCopier',
        `--broker-list ${address} --input-topic events --input-partition 0 --output-topic copied --consumer-group copier --transactional-id copier --transaction-size 50 --enable-random-aborts`,
      ),
    streams: (address: string, protocol: string) =>
      java(`Digits bootstrap.servers=${address} group.protocol=${protocol} state.dir=state`),
  }
}
