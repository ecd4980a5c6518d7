/** The state that a topics file, a copy or a command asks for. */
import type { SchemaFile } from '../common/schema-imports.ts'

/** Settings of a topic. An undefined setting uses the cluster default for a new topic, and is otherwise unchanged. */
export interface TopicSettings {
  readonly partitions: number | undefined
  readonly replicas: number | undefined
  /** Config values in Kafka's format, keyed by config name. */
  readonly configs: Readonly<Record<string, string>>
}

/** The declared state of a topic. */
export interface DeclaredTopic extends TopicSettings {
  readonly name: string
  /** Whether the topic must not exist. */
  readonly isAbsent: boolean
  /** The origin of the declaration, such as `topics.yaml:12`, with which its failures begin. */
  readonly where?: string
  readonly schemas?: readonly DeclaredSchema[]
}

/** A schema that a topics file names. */
export interface DeclaredSchema extends SchemaFile {
  readonly subject: string
}
