/** Runs `samsa` commands sequentially, as separate processes would, but loads the program only once. */
import { Readable } from 'node:stream'
import { runCommandLine } from '../../lib/tools/cli/run.ts'
import { program } from './node-process.ts'
import type { CommandRequest, CommandResult } from './commands.ts'

type Callback = (error?: Error | null) => void

/** Collects what the command writes instead of printing it. */
function collect(stream: NodeJS.WriteStream): Buffer[] {
  const chunks: Buffer[] = []
  stream.write = (chunk: string | Uint8Array, encoding?: BufferEncoding | Callback, callback?: Callback): boolean => {
    chunks.push(Buffer.from(chunk as string))
    const done = typeof encoding === 'function' ? encoding : callback
    if (done !== undefined) process.nextTick(done)
    return true
  }
  return chunks
}

async function answer({ args, input, cwd, env }: CommandRequest): Promise<void> {
  process.chdir(cwd)
  process.env = { ...env }
  process.exitCode = undefined
  Object.defineProperty(process, 'stdin', { configurable: true, value: Readable.from([Buffer.from(input)]) })
  const [stdout, stderr] = [collect(process.stdout), collect(process.stderr)]
  const code = await runCommandLine(args)
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error')
  const result: CommandResult = {
    code,
    stdout: Buffer.concat(stdout).toString('utf8'),
    stderr: Buffer.concat(stderr).toString('utf8'),
  }
  process.send?.(result)
}

// Commands that start nodes use this path as the executable.
process.argv[1] = program
process.on('message', (request: CommandRequest) => void answer(request))
