/** Measures the turns of the event loops of node processes: in operations for tests, or in CPU time for benchmarks. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { program, removeFolder, temporaryFolder } from '../node-process.ts'
import { copyCountedProgram } from './operations.ts'

export type TurnMeter = Awaited<ReturnType<typeof startTurnMeter>>

export async function startTurnMeter(measure: 'operations' | 'times') {
  const folder = await temporaryFolder()
  // Each line has a pid, and the size of a turn, a sampled stack or a change of the watched processes.
  const file = (process.env['TURNS_FILE'] = join(folder, 'turns'))
  writeFileSync(file, '')
  const watched = new Set<string>()
  let readLines = 0
  return {
    /** The options with which a measured node must be started. */
    nodeOptions: {
      program: measure === 'operations' ? copyCountedProgram(folder) : program,
      nodeArgs: ['--import', pathToFileURL(`dist-test/support/counting/turn-${measure}.fixture.js`).href],
    },
    watch: (pid: number) => appendFileSync(file, `${pid} watch\n`),
    ignore: (pid: number) => appendFileSync(file, `${pid} ignore\n`),
    /**
     * Returns the longest turn of the watched processes since the previous call, or 0 if all were short, and the stacks
     * that counted nodes have sampled in very long turns.
     */
    take(): { longest: number; stacks: string[] } {
      const lines = readFileSync(file, 'utf8').split('\n').slice(readLines, -1)
      readLines += lines.length
      let longest = 0
      const stacks = new Set<string>()
      for (const [pid, value, ...stack] of lines.map((line) => line.split(' '))) {
        if (value === 'watch') watched.add(pid)
        else if (value === 'ignore') watched.delete(pid)
        else if (watched.has(pid) && value === 'at') stacks.add(stack.join(' '))
        else if (watched.has(pid)) longest = Math.max(longest, Number(value))
      }
      return { longest, stacks: [...stacks] }
    },
    close: () => removeFolder(folder),
  }
}
