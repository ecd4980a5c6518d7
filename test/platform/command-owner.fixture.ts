/** Runs its arguments as a user's command, and prints the pid of that command. */
import { startCommand } from '../../lib/platform/user-command.ts'

const { child } = await startCommand(process.argv.slice(2), { stdio: 'inherit' })
process.stderr.write(`${child.pid}\n`)
