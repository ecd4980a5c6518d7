/** Registers `samsa schema` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import {
  declareCheck,
  declareDelete,
  declareList,
  declareRegister,
  declareSet,
  declareShow,
  declareTakeover,
} from './flags.ts'

export function addSchema(program: CliCommand): void {
  const schema = program.command('schema').description('list, check and register Avro, Protobuf and JSON schemas')
  const load = () => import('./schema.ts')
  declareList(schema).handler(async () => (await load()).schemaList)
  declareShow(schema).handler(async () => (await load()).schemaShow)
  declareCheck(schema).handler(async () => (await load()).schemaCheck)
  declareRegister(schema).handler(async () => (await load()).schemaRegister)
  declareSet(schema).handler(async () => (await load()).schemaSet)
  declareDelete(schema).handler(async () => (await load()).schemaDelete)
  declareTakeover(schema).handler(async () => (await load()).schemaTakeover)
}
