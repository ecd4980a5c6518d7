/** Translates the properties on the command line of Kafka's console producer and consumer to Samsa's flags. */
import { usageFailure } from '../../common/failure.ts'

type Translation = (value: string, all: ReadonlyMap<string, string>) => readonly string[]

interface Tool {
  /** The flags that take KEY=VALUE. */
  readonly flags: readonly string[]
  /** The flags that stand for one property. */
  readonly shorthands: Readonly<Record<string, string>>
  readonly properties: Readonly<Record<string, Translation>>
}

const tools: Readonly<Record<string, Tool>> = {
  produce: {
    flags: ['--property', '--reader-property', '--producer-property', '--command-property'],
    shorthands: { '--request-required-acks': 'acks' },
    properties: {
      'parse.key': (value, all) => (/^true$/i.test(value) ? ['--key-separator', all.get('key.separator') ?? '\t'] : []),
      'key.separator': () => [],
      'null.marker': (value) => ['--null-value', value],
      acks: (value) => ['--acks', value === '-1' ? 'all' : value],
      'compression.type': (value) => ['--codec', value],
    },
  },
  consume: {
    flags: ['--consumer-property', '--command-property'],
    shorthands: { '--isolation-level': 'isolation.level' },
    properties: {
      'group.id': (value) => ['--group', value],
      'auto.offset.reset': (value) => ['--from', value],
      'isolation.level': (value) => ['--isolation', value.toLowerCase().replace('_', '-')],
    },
  },
}

/** Returns the words of a command with Samsa's flags. Throws Failure for a property without an equivalent. */
export function withoutKafkaProperties(command: string, words: readonly string[]): readonly string[] {
  const tool = tools[command]
  if (tool === undefined) return words
  const given = new Map<string, string>()
  const others: string[] = []
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? ''
    const [flag = '', attached] = word.split(/=(.*)/s)
    const shorthand = flag.startsWith('--') ? tool.shorthands[flag] : undefined
    if (shorthand === undefined && !tool.flags.includes(flag)) others.push(word)
    else {
      const text = attached ?? words[++index] ?? ''
      const [key = '', value = ''] = shorthand === undefined ? text.split(/=(.*)/s) : [shorthand, text]
      given.set(key, value)
    }
  }
  const supported = Object.keys(tool.properties)
  const unknown = [...given.keys()].find((key) => !supported.includes(key))
  if (unknown !== undefined)
    throw usageFailure(
      `the property "${unknown}" is not supported.`,
      `Use ${supported.join(', ')}, or --command-config for TLS and SASL.`,
    )
  return [...[...given].flatMap(([key, value]) => tool.properties[key]?.(value, given) ?? []), ...others]
}
