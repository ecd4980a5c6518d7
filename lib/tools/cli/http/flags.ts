/** Declares the arguments and flags of `samsa http`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { distinct, names } from '../shared/parsers.ts'
import { integer } from '../../common/values.ts'
import { registryOption } from '../shared/registry-flags.ts'

export const declareHttp = (program: CliCommand) =>
  program
    .command('http')
    .description('serve the web UI, metrics and records of a cluster over HTTP until Ctrl-C')
    .option('--host <address>', 'address to listen on; there is no authentication without --login', '127.0.0.1')
    .option('--port <port>', 'port to listen on; 0 picks a free one', integer(0, 65535), 8080)
    .option('--allow-host <name>', 'host name that browsers may use to reach the server; can be repeated', distinct)
    .option(
      '--allow-origin <origin>',
      'origin that may send cross-origin (CORS) requests, such as http://localhost:5173; can be repeated',
      distinct,
    )
    .option('--connect-url <url>', 'REST API of a Connect worker whose connectors the web UI shows')
    .option('--login', 'require users to authenticate with the cluster, and apply their permissions')
    .option('--read-only', 'reject all changes, as for a read-only profile')
    .option('--with-profile <names>', 'further clusters to which the web UI can switch', names)
    .option(...registryOption)
    .clientOptions()
    .note('"samsa ui" accepts the same flags, but uses a free port by default.')
    .examples(
      'samsa http --bootstrap kafka:9092',
      'samsa http --bootstrap kafka:9094 --login --command-config tls.properties',
      'samsa http --profile staging --with-profile prod',
      'samsa http --port 0 --json',
    )

export type HttpFlags = FlagsOf<typeof declareHttp>
