/** Tests the translation of aliases and other tools' options to the declared commands and options. */
import t from 'tap'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { normalizeArguments } from '../../../../lib/tools/cli/shared/aliases.ts'
import { assertThrows } from '../../../support/assertions.ts'

const program = makeProgram()
const declared = (line: string): string => normalizeArguments(program, line.split(' ')).join(' ')

t.test('translates command aliases, options before the command, and the options of other tools', async (t) => {
  const lines: Readonly<Record<string, string>> = {
    topics: 'topic list',
    'groups --json': 'group list --json',
    'topics create t': 'topic create t',
    'topic ls': 'topic list',
    'topic rm t': 'topic delete t',
    'group rm g': 'group delete g',
    stop: 'down',
    start: 'up',
    version: '--version',
    '-v': '--version',
    'help topic create': 'topic create --help',
    'help exec pytest': 'exec --help',
    help: '--help',
    '-b h:1 topic list': 'topic list -b h:1',
    '--json --dir d status --wide': 'status --json --dir d --wide',
    'topic --timeout 5 list -q': 'topic list --timeout 5 -q',
    'topic --create --topic t --partitions 3 --replicas 2': 'topic create t --partitions 3 --replication-factor 2',
    'group reset g --to-datetime 1h': 'group reset g --to-time 1h',
    'consume -t t --from-beginning --max-messages 5': 'consume t --from beginning --max 5',
    'consume --topic=t --brokers=h:1 -o end -c 3': 'consume t --bootstrap h:1 --from end --max 3',
    'kafka-topics.sh --list --bootstrap-server h:1': 'topic list --quiet --internal --bootstrap-server h:1',
    'kafka-console-consumer --topic t --from-beginning': 'consume --isolation uncommitted t --from beginning',
    'kafka-console-consumer.sh --topic t': 'consume --from end --isolation uncommitted t',
    'kafka-console-consumer.sh --topic t -e --isolation=committed': 'consume t -e --isolation=committed',
    'kafka-topics.sh --list --json': 'topic list --json',
    'kafka-consumer-groups.sh --list': 'group list --quiet --type classic,consumer',
    'kafka-consumer-groups.sh --describe --group g': 'group lag g',
    'kafka-consumer-groups.sh --describe --group g --json': 'group describe g --json',
    '--profile p --command-config f topic list': 'topic list --profile p --command-config f',
    'consumer-groups --describe --group g': 'group describe g',
    'kafka-consumer-groups.sh --reset-offsets --group g --topic t --to-earliest':
      'group reset g --topic t --to-earliest',
    log: 'logs',
    'log -f': 'logs -f',
    'log 2': 'logs 2',
    '--help --all': '--help',
    page: 'ui',
    'ui --dir other --json': 'ui --dir other --json',
    'ui --port 8080 --login': 'http --port 0 --port 8080 --login',
    'config get topic t retention.ms': 'config describe topic t retention.ms',
    'topic show t': 'topic describe t',
    'user rm u': 'user delete u',
    'produce t -K:': 'produce t --key-separator :',
    'logs --tail 5 -f': 'logs --lines 5 -f',
    'produce FILE -t t --broker-list h:1': 'produce t FILE --bootstrap h:1',
  }
  for (const [typed, expected] of Object.entries(lines)) t.equal(declared(typed), expected, typed)
})

t.test('alias translation leaves valid commands and options unchanged', async (t) => {
  for (const line of [
    'up --nodes 1 --set a=--brokers',
    'produce t --key --topic --null-value -t',
    'consume t --from -10 -n 3',
    'topic create t -c a=b',
    'group reset g --topic t --execute',
    'reassign execute --brokers 1,2',
    'exec pytest -t x --brokers y',
    'exec --env A -- kcat -t x',
    'chaos skew 2 -30s',
    'node start --port 1',
    'complete -- topic --brokers',
    '--help',
    '--version',
    'topic --help',
    'log --help',
    'log dump t/0',
    'quorum remove 3',
    'config describe broker 1 --all',
    'tpic list',
  ])
    t.equal(declared(line), line)
})

t.test('rejects an ambiguous command, and suggests what to use instead', async (t) => {
  assertThrows(t, () => declared('ls'), {
    exitCode: 2,
    message: 'there is no command "ls".',
    advice: /samsa topic list.*samsa ps/,
  })
  assertThrows(t, () => declared('create t'), { message: /no command "create"/, advice: /samsa topic create/ })
})
