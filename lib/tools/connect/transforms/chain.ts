/** Builds the chain of transforms and predicates that a config defines. */
import { splitList } from '../../../config/define.ts'
import { settingNames, type ResolvedConfig, settingValues } from '../settings.ts'
import { ConfigError, type ConnectRecord, setting } from '../types.ts'
import type { Definition, Transform } from './definition.ts'
import { fieldTransforms } from './fields.ts'
import { eventRouter } from './outbox.ts'
import { recordTransforms, wholeMatch } from './records.ts'

type Predicate = (record: ConnectRecord) => boolean
type Definitions<T> = Readonly<Record<string, Definition<T>>>

const transforms: Definitions<Transform> = { ...fieldTransforms, ...recordTransforms, EventRouter: eventRouter }

const predicates: Definitions<Predicate> = {
  TopicNameMatches: {
    settings: { pattern: setting('string', undefined, 'A regular expression that must match the whole topic name.') },
    make({ pattern }) {
      const whole = wholeMatch('pattern', String(pattern))
      return ({ topic }) => whole.test(topic)
    },
  },
  HasHeaderKey: {
    settings: { name: setting('string', undefined, 'The name of the header.') },
    make:
      ({ name }) =>
      ({ headers = [] }) =>
        headers.some(({ key }) => key === name),
  },
  RecordIsTombstone: {
    settings: {},
    make:
      () =>
      ({ value }) =>
        value.data === null,
  },
}

/** The settings of every transform. */
const common = {
  type: setting('string', undefined, 'The class of the transform or predicate.'),
  predicate: setting('string', null, 'The alias of the predicate that selects the records to transform.'),
  negate: setting('boolean', 'false', 'Whether to transform the records that do not match the predicate instead.'),
} as const

/** Returns a function that applies a config's transforms, and the names of all their settings. Throws ConfigError. */
export function transformChain(texts: ResolvedConfig, warn: (text: string) => void = () => undefined) {
  const names: string[] = []
  const make = <T>(kind: 'transform' | 'predicate', alias: string, definitions: Definitions<T>) => {
    const prefix = `${kind}s.${alias}.`
    const { type, predicate, negate } = settingValues(common, texts, prefix)
    // For example, `org.apache.kafka.connect.transforms.InsertField$Value` applies InsertField to the value.
    const [className = '', side] = type.slice(type.lastIndexOf('.') + 1).split('$')
    const definition = Object.hasOwn(definitions, className) ? definitions[className] : undefined
    if (definition === undefined)
      throw new ConfigError(
        `${prefix}type: unknown ${kind} "${className}". Available ${kind}s: ${Object.keys(definitions).join(', ')}.`,
      )
    names.push(...settingNames({ ...common, ...definition.settings }).map((name) => prefix + name))
    const config = settingValues(definition.settings, texts, prefix)
    return { apply: definition.make(config, side === 'Key' ? 'key' : 'value', warn), predicate, negate, className }
  }
  const predicatesByAlias = new Map(
    splitList(texts.get('predicates') ?? '').map((alias) => [alias, make('predicate', alias, predicates).apply]),
  )
  const steps = splitList(texts.get('transforms') ?? '').map((alias) => {
    const { apply, predicate: name, negate, className } = make('transform', alias, transforms)
    const predicate = name === null ? undefined : predicatesByAlias.get(name)
    if (name !== null && predicate === undefined)
      throw new ConfigError(`transforms.${alias}.predicate: unknown predicate "${name}".`)
    return {
      apply,
      className,
      selects: (record: ConnectRecord) => predicate === undefined || predicate(record) !== negate,
    }
  })
  const apply = <R extends ConnectRecord>(record: R): R | undefined =>
    steps.reduce<R | undefined>(
      (changed, step) => (changed && step.selects(changed) ? step.apply(changed) : changed),
      record,
    )
  /** See `SourceRoutes.topicOf`. */
  const topicOf = (topic: string): string | undefined => {
    let record: ConnectRecord | undefined = { topic, key: { data: {} }, value: { data: {} } }
    for (const step of steps)
      if (record !== undefined && step.className.endsWith('Router') && step.selects(record))
        record = step.className === 'RegexRouter' ? step.apply(record) : undefined
    return record?.topic
  }
  return { apply, names, topicOf }
}
