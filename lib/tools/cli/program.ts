/**
 * The root command `samsa`. Each command is registered in the `command.ts` of its folder, and its handler is imported
 * on demand.
 */
import { type CliCommand, SamsaCommand } from './command.ts'
import { addAcl } from './commands/acl.ts'
import { addCert } from './commands/cert.ts'
import { addChaos } from './commands/chaos.ts'
import { addCluster } from './commands/cluster.ts'
import { addCompletion } from './commands/completion.ts'
import { addConfig } from './commands/config.ts'
import { addConnect } from './commands/connect.ts'
import { addConsume } from './commands/consume.ts'
import { addDown } from './commands/down.ts'
import { addDump } from './commands/dump.ts'
import { addExec } from './commands/exec.ts'
import { addExplain } from './commands/explain.ts'
import { addGroup } from './commands/group.ts'
import { addHttp } from './commands/http.ts'
import { addLag } from './commands/lag.ts'
import { addLeader } from './commands/leader.ts'
import { addLogs } from './commands/logs.ts'
import { addMirror } from './commands/mirror.ts'
import { addNode } from './commands/node.ts'
import { addPage } from './commands/page.ts'
import { addProduce } from './commands/produce.ts'
import { addPs } from './commands/ps.ts'
import { addQuorum } from './commands/quorum.ts'
import { addQuota } from './commands/quota.ts'
import { addReassign } from './commands/reassign.ts'
import { addRestore } from './commands/restore.ts'
import { addSave } from './commands/save.ts'
import { addStatus } from './commands/status.ts'
import { addFormerLog, addStorage } from './commands/storage.ts'
import { addStream } from './commands/stream.ts'
import { addSql } from './commands/sql.ts'
import { addTop } from './commands/top.ts'
import { addTopic } from './commands/topic.ts'
import { addTransaction } from './commands/transaction.ts'
import { addUp } from './commands/up.ts'
import { addUser } from './commands/user.ts'
import { formerNames, type HelpSection, ProgramHelp } from './help.ts'
import { visible } from '../common/visible-text.ts'

/** The version in package.json; a test compares them. */
export const version = '0.2.0'

interface Section extends HelpSection {
  readonly commands: readonly ((program: CliCommand) => void)[]
}

/** The commands in the order in which the help lists them. */
const sections: readonly Section[] = [
  { heading: 'Run a cluster', commands: [addUp, addDown, addStatus, addLogs, addExec], isOnFrontPage: true },
  { heading: 'Use it', commands: [addTopic, addProduce, addConsume, addGroup, addSql], isOnFrontPage: true },
  { heading: 'See what happens', commands: [addExplain, addChaos], isOnFrontPage: true },
  { heading: 'Look inside', commands: [addPs, addPage, addHttp, addTop, addTransaction, addStorage] },
  { heading: 'Move and process data', commands: [addStream, addConnect, addDump, addRestore, addMirror, addSave] },
  { heading: 'Settings and security', commands: [addConfig, addUser, addAcl, addQuota, addCert] },
  { heading: 'Nodes and replicas', commands: [addNode, addCluster, addQuorum, addLeader, addReassign] },
  { heading: formerNames, commands: [addLag, addFormerLog] },
  { heading: 'Shell', commands: [addCompletion] },
]

/** Creates the root command. Its handlers set `process.exitCode`. With `listsAll`, the help lists every command. */
export function makeProgram(listsAll = false): SamsaCommand {
  const program = new SamsaCommand('samsa')
    .description('A Kafka-compatible, replicated log. Most commands work with any Kafka cluster.')
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show help')
    .configureOutput({ outputError: (text, write) => write(visible(text.replace(/^error: /, 'samsa: '))) })
    .showHelpAfterError('  Run with --help for usage.')
    .exitOverride()
  program.createHelp = () => new ProgramHelp(sections, listsAll)
  for (const { heading, commands } of sections) {
    program.commandsGroup(`${heading}:`)
    for (const add of commands) add(program.declared)
  }
  return program.helpCommand('help [command]', 'show help for a command')
}
