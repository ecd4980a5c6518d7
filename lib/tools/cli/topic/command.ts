/** Registers `samsa topic` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareTopicCopy } from './copy-flags.ts'
import {
  declareTopicCreate,
  declareTopicList,
  declareTopicAlter,
  declareRemoval,
  declareTopicApply,
  declareTopicDescribe,
  declareTopicEmpty,
} from './flags.ts'

const load = () => import('./topic.ts')

export function addTopic(program: CliCommand): void {
  const topic = program
    .command('topic')
    .summary('create, list, change, empty, delete topics')
    .description('create, list, describe, alter and delete topics, or manage them with a topics file')
  declareTopicCreate(topic).handler(async () => (await load()).topicCreate)
  declareTopicList(topic).handler(async () => (await load()).topicList)
  declareTopicDescribe(topic).handler(async () => (await import('./describe.ts')).topicDescribe)
  declareTopicAlter(topic).handler(async () => (await import('./alter.ts')).topicAlter)
  declareTopicCopy(topic).handler(async () => (await import('./copy.ts')).topicCopy)
  addRemoval(topic)
  addTopicsFile(topic)
}

function addRemoval(topic: CliCommand): void {
  const loadRemoval = () => import('./delete.ts')
  declareRemoval(topic, 'delete', 'delete topics and all their records')
    .examples('samsa topic delete orders --if-exists', "samsa topic delete 'test-*' --dry-run")
    .handler(async () => (await loadRemoval()).topicDelete)
  declareTopicEmpty(topic).handler(async () => (await loadRemoval()).topicEmpty)
}

function addTopicsFile(topic: CliCommand): void {
  declareTopicApply(topic).handler(async () => (await import('./apply.ts')).topicApply)
  topic
    .command('export')
    .description('print all topics as a topics file')
    .option('--access', 'also print all ACLs, quotas and users, without their passwords')
    .clientOptions()
    .examples('samsa topic export > topics.yaml', 'samsa topic export --access > cluster.yaml')
    .handler(async () => (await import('./export.ts')).topicExport)
}
