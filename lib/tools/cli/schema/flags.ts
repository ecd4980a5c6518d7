/** Declares the arguments and flags of the subcommands of `samsa schema`, and their parsed types. */
import { compatibilityLevels } from '../../../schema/level-names.ts'
import type { SchemaReference } from '../../../schema/types.ts'
import { integer, InvalidValue } from '../../common/values.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { registryOption } from '../shared/registry-flags.ts'

const subjectHelp = 'name of the subject; the values of the topic "orders" use "orders-value"'

function reference(text: string, previous: readonly SchemaReference[] = []): readonly SchemaReference[] {
  const [, name, subject, version = '-1'] = /^([^=]+)=(.+?)(?::(\d+))?$/.exec(text) ?? []
  if (name === undefined || subject === undefined)
    throw new InvalidValue('Expected NAME=SUBJECT or NAME=SUBJECT:VERSION.')
  return [...previous, { name, subject, version: Number(version) }]
}

function level(text: string): string {
  const name = text.toUpperCase().replace('-', '_')
  if (compatibilityLevels.some((known) => known === name)) return name
  throw new InvalidValue(`Expected one of ${compatibilityLevels.join(', ')}.`)
}

const withSchemaFile = (command: CliCommand) =>
  command
    .argument('<subject>', subjectHelp)
    .argument('<file>', 'the schema: an .avsc, .proto or .json file, or - for standard input')
    .addOption(
      new Option('--type <format>', 'format of the schema (default: by its extension or contents)').choices([
        'avro',
        'protobuf',
        'json',
      ]),
    )
    .option(
      '--reference <name=subject>',
      'a schema that this one refers to, optionally with :VERSION; can be repeated',
      reference,
    )
    .option(...registryOption)
    .clientOptions()

export const declareList = (schema: CliCommand) =>
  schema
    .command('list')
    .description('list subjects with their latest versions')
    .option('--deleted', 'include soft-deleted subjects')
    .option(...registryOption)
    .clientOptions()
    .examples('samsa schema list')

export const declareShow = (schema: CliCommand) =>
  schema
    .command('show')
    .description('print a schema')
    .argument('[subject]', subjectHelp)
    .argument('[version]', 'version of the subject (default: the latest)', integer(1))
    .option('--id <number>', 'print the schema with this id', integer(1))
    .option(...registryOption)
    .clientOptions()
    .examples('samsa schema show orders-value', 'samsa schema show orders-value 2 --json', 'samsa schema show --id 7')

export const declareCheck = (schema: CliCommand) =>
  withSchemaFile(
    schema
      .command('check')
      .description('check whether a schema is compatible with a subject; exits with 6 if it is not'),
  ).examples('samsa schema check orders-value order.avsc')

export const declareRegister = (schema: CliCommand) =>
  withSchemaFile(schema.command('register').description('add a schema to a subject, if it is compatible'))
    .dryRunOption()
    .examples(
      'samsa schema register orders-value order.avsc',
      'samsa schema register orders-value order.avsc --reference shop.Money=money',
    )

export const declareSet = (schema: CliCommand) =>
  schema
    .command('set')
    .description('set the compatibility rules of a subject, or the default for all subjects')
    .argument('[subject]', subjectHelp)
    .option('--compatibility <level>', compatibilityLevels.join(', '), level)
    .addOption(
      new Option(
        '--policy <name>',
        'with "lenient", a JSON Schema may add properties to objects that allow additional properties',
      ).choices(['strict', 'lenient']),
    )
    .dryRunOption()
    .option(...registryOption)
    .clientOptions()
    .examples('samsa schema set orders-value --compatibility FULL_TRANSITIVE', 'samsa schema set --policy lenient')

export const declareDelete = (schema: CliCommand) =>
  schema
    .command('delete')
    .description('soft-delete a subject or one version; its records can still be decoded')
    .argument('<subject>', subjectHelp)
    .argument('[version]', 'delete only this version', integer(1))
    .option('--permanent', 'permanently remove a soft-deleted subject or version; its records can no longer be decoded')
    .dryRunOption()
    .option(...registryOption)
    .clientOptions()
    .examples('samsa schema delete orders-value 3', 'samsa schema delete orders-value --permanent')

export const declareTakeover = (schema: CliCommand) =>
  schema
    .command('takeover')
    .description('take over the topic _schemas from another schema registry; stop that registry first')
    .option(
      '--skip-ids <count>',
      'number of schema ids to leave unused (default: 1000); also use it after a restore from a backup',
      integer(0, 9_999_999),
    )
    .dryRunOption()
    .clientOptions()
    .examples('samsa schema takeover', 'samsa schema takeover --skip-ids 1000')

export type ListFlags = FlagsOf<typeof declareList>
export type ShowFlags = FlagsOf<typeof declareShow>
export type CheckFlags = FlagsOf<typeof declareCheck>
export type RegisterFlags = FlagsOf<typeof declareRegister>
export type SetFlags = FlagsOf<typeof declareSet>
export type DeleteFlags = FlagsOf<typeof declareDelete>
export type TakeoverFlags = FlagsOf<typeof declareTakeover>
