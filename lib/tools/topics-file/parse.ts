/**
 * Parses topics files. A document either has `topics` (settings keyed by topic name), `defaults` and the sections for
 * access, or is a Strimzi KafkaTopic resource. docs/reference/topics-files.md describes the format.
 */
import { nearest } from '../../common/nearest.ts'
import { topicNameProblem } from '../../common/topic-names.ts'
import { enumeration } from '../../common/enumeration.ts'
import type { DeclaredTopic, TopicSettings } from '../topic-changes/declared-topic.ts'
import { integer } from '../common/values.ts'
import { validateConfigName, configText, type Read, readWith } from '../topic-changes/config-values.ts'
import { type FileError, parseYamlTree, type YamlMap, type YamlValue } from './yaml-tree.ts'
import { schemaLossWarning, schemasTopic } from '../../common/topic-names.ts'

/** A topic in a topics file. */
export interface TopicSpec extends DeclaredTopic {
  readonly line: number
  /** The paths of the schemas for keys and values, relative to the topics file. */
  readonly schemaFiles?: { readonly key: string | undefined; readonly value: string | undefined }
}

const accessSections = ['acls', 'quotas', 'users'] as const

/** A section that `AccessReader` interprets. */
export interface AccessSection {
  readonly name: (typeof accessSections)[number]
  readonly value: YamlValue
}

/** The topics of a file, and the errors in it. */
export interface ParsedTopics {
  readonly topics: readonly TopicSpec[]
  readonly access: readonly AccessSection[]
  readonly mistakes: readonly FileError[]
}

const noSettings: TopicSettings = { partitions: undefined, replicas: undefined, configs: {} }

/** Parses the contents of a topics file, collecting all errors. */
export function parseTopics(text: string): ParsedTopics {
  const { documents, mistakes } = parseYamlTree(text)
  const reader = new TopicsReader([...mistakes])
  for (const document of documents) reader.readDocument(document)
  if (!reader.hasTopics && reader.access.length + reader.mistakes.length === 0)
    reader.mistakes.push({ line: 1, text: 'the file has no topics; begin with "topics:".' })
  return reader
}

class TopicsReader implements ParsedTopics {
  readonly topics: TopicSpec[] = []
  readonly access: AccessSection[] = []
  readonly mistakes: FileError[]
  hasTopics = false

  constructor(mistakes: FileError[]) {
    this.mistakes = mistakes
  }

  readDocument(document: YamlValue): void {
    const map = this.#mapOf(document, 'a topics file', 'topics:')
    if (map === undefined) return
    if (map.entries.has('kind')) return this.#readManifest(map)
    this.#rejectUnknownKeys(map, 'a topics file', ['defaults', 'topics', ...accessSections])
    for (const name of accessSections) {
      const value = map.entries.get(name)?.value
      if (value !== undefined) this.access.push({ name, value })
    }
    const defaults = map.entries.get('defaults')?.value
    const shared = defaults === undefined ? noSettings : this.#settingsOf(defaults, 'defaults', noSettings, [])
    const topics = map.entries.get('topics')
    if (topics === undefined) return
    this.hasTopics = true
    for (const [name, { line, value }] of this.#mapOf(topics.value, 'topics', 'NAME:')?.entries ?? [])
      this.#add(name, line, {
        ...this.#settingsOf(value, name, shared, ['state', 'schema', 'keySchema']),
        ...this.#schemaFilesOf(value, name),
        isAbsent: this.#isAbsent(value, name),
      })
  }

  /** Reads a Kubernetes resource. Kinds other than KafkaTopic, and topics that Strimzi does not manage, are skipped. */
  #readManifest(map: YamlMap): void {
    const kind = textOf(map.entries.get('kind')?.value)
    const items = map.entries.get('items')?.value
    if (kind?.endsWith('List') === true && items?.kind === 'list')
      for (const item of items.items) this.readDocument(item)
    if (kind !== 'KafkaTopic') return
    this.hasTopics = true
    const metadata = entriesOf(map.entries.get('metadata')?.value)
    if (textOf(entriesOf(metadata?.get('annotations')?.value)?.get('strimzi.io/managed')?.value) === 'false') return
    const spec = map.entries.get('spec')
    const name = entriesOf(spec?.value)?.get('topicName') ?? metadata?.get('name')
    const text = textOf(name?.value)
    if (name === undefined || text === undefined) {
      this.#addError(map.line, 'this KafkaTopic has no name; write "metadata: { name: NAME }".')
      return
    }
    const settings = spec === undefined ? noSettings : this.#settingsOf(spec.value, text, noSettings, ['topicName'])
    this.#add(text, name.line, { ...settings, isAbsent: false })
  }

  #add(name: string, line: number, rest: Omit<TopicSpec, 'name' | 'line'>): void {
    const problem = topicNameProblem(name)?.replace('Topic name is invalid: ', '')
    if (problem !== undefined) this.#addError(line, `"${name}" is not a valid topic name: ${problem}.`)
    this.topics.push({ name, line, ...rest })
  }

  /** Reads the settings of a topic or of `defaults`. `more` lists additional keys that are allowed in this map. */
  #settingsOf(value: YamlValue, owner: string, defaults: TopicSettings, more: readonly string[]): TopicSettings {
    const map = this.#mapOf(value, owner, 'partitions: 6')
    if (map === undefined) return defaults
    this.#rejectUnknownKeys(map, owner, ['partitions', 'replicas', 'config', ...more])
    return {
      partitions: this.#numberOf(map, owner, 'partitions', 0x7fffffff) ?? defaults.partitions,
      replicas: this.#numberOf(map, owner, 'replicas', 32767) ?? defaults.replicas,
      configs: { ...defaults.configs, ...this.#configsOf(map.entries.get('config')?.value, owner) },
    }
  }

  #numberOf(map: YamlMap, owner: string, name: string, max: number): number | undefined {
    const entry = map.entries.get(name)
    if (entry === undefined) return undefined
    const text = textOf(entry.value)?.trim().replaceAll('_', '')
    return this.#valueOf(entry.line, `${owner}: ${name}`, text ?? '', (raw) => readWith(integer(1, max), raw))
  }

  #configsOf(value: YamlValue | undefined, owner: string): Readonly<Record<string, string>> {
    const map = value === undefined ? undefined : this.#mapOf(value, `config of ${owner}`, 'retention.ms: 7d')
    const configs: Record<string, string> = {}
    for (const [name, entry] of map?.entries ?? []) {
      const what = `${owner}: ${name}`
      const problem = validateConfigName(name)
      const text = textOf(entry.value)
      if (problem !== undefined) this.#addError(entry.line, `${owner}: ${problem}`)
      else if (text === undefined)
        this.#addError(entry.line, `${what} has no value; write one, or remove the line to leave the config as it is.`)
      else configs[name] = this.#valueOf(entry.line, what, text, (raw) => configText(name, raw)) ?? ''
    }
    return configs
  }

  #schemaFilesOf(settings: YamlValue, owner: string): Pick<TopicSpec, 'schemaFiles'> {
    const [key, value] = ['keySchema', 'schema'].map((name) => {
      const entry = entriesOf(settings)?.get(name)
      if (entry?.value.kind === 'text') return entry.value.text
      if (entry !== undefined)
        this.#addError(entry.line, `${owner}: ${name} must be the path of a file, such as order.avsc.`)
      return undefined
    })
    return key === undefined && value === undefined ? {} : { schemaFiles: { key, value } }
  }

  #isAbsent(value: YamlValue, owner: string): boolean {
    const state = entriesOf(value)?.get('state')
    const text = textOf(state?.value)
    if (state !== undefined && text !== 'absent' && text !== 'present')
      this.#addError(
        state.line,
        `${owner}: state: "${text ?? ''}" is not valid. Write "absent" to delete the topic, or "present".`,
      )
    if (state !== undefined && text === 'absent' && owner === schemasTopic)
      this.#addError(state.line, `${owner}: a topics file cannot delete this topic. ${schemaLossWarning}`)
    return text === 'absent'
  }

  #valueOf<T>(line: number, what: string, text: string, read: (text: string) => Read<T>): T | undefined {
    const result = read(text)
    if (result.problem === undefined) return result.value
    this.#addError(line, `${what}: ${result.problem}`)
    return undefined
  }

  /** Returns the value if it is a map. Any other value is reported as an error, unless it is empty. */
  #mapOf(value: YamlValue, what: string, example: string): YamlMap | undefined {
    if (value.kind === 'map') return value
    if (value.kind !== 'none')
      this.#addError(value.line, `${what} must be followed by key-value pairs, such as "${example}".`)
    return undefined
  }

  #rejectUnknownKeys(map: YamlMap, owner: string, allowedKeys: readonly string[]): void {
    for (const [name, { line }] of map.entries) {
      if (allowedKeys.includes(name)) continue
      const parent = allowedKeys.includes('topics') ? 'topics' : name.includes('.') ? 'config' : undefined
      // Other tools call the replicas "replication" or "replicationFactor".
      const near = /^replication/i.test(name) ? 'replicas' : nearest(name, allowedKeys)
      const advice =
        near !== undefined
          ? `write "${near}"`
          : parent !== undefined
            ? `put it below "${parent}:"`
            : `the allowed keys are ${enumeration(allowedKeys)}`
      this.#addError(line, `unknown key "${name}" in ${owner}; ${advice}.`)
    }
  }

  #addError(line: number, text: string): void {
    this.mistakes.push({ line, text })
  }
}

function entriesOf(value: YamlValue | undefined): YamlMap['entries'] | undefined {
  return value?.kind === 'map' ? value.entries : undefined
}

/** Returns a scalar as a string, or a list as a comma-separated string, which is how Kafka represents lists. */
function textOf(value: YamlValue | undefined): string | undefined {
  if (value?.kind === 'text') return value.text
  if (value?.kind !== 'list') return undefined
  return value.items.every((item) => item.kind === 'text') ? value.items.map(({ text }) => text).join() : undefined
}
