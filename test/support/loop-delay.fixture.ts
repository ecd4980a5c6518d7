/**
 * Loaded into a node with --import: writes to the file LOOP_DELAY_FILE each time its event loop was held for over 10
 * ms: for how many milliseconds, and how many of them the loop's thread computed; in the rest it was blocked. Time in
 * which the thread could have run and had no processor is taken off, so that a busy machine does not fail a test; Linux
 * alone tells that time, elsewhere nothing is taken off and all counts as computing.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'

const file = process.env['LOOP_DELAY_FILE']
const schedule = `/proc/self/task/${process.pid}/schedstat`
const toldByLinux = existsSync(schedule)
const everyMs = 5

/** Milliseconds so far. */
interface Sample {
  readonly wall: number
  /** In which the thread ran, and in which it was ready and another ran. */
  readonly ran: number
  readonly waited: number
  /** By processor: in which the host of a virtual machine did not run it. Linux charges most of that to the thread. */
  readonly stolen: readonly number[]
}

function sample(): Sample {
  const wall = performance.now()
  if (!toldByLinux) return { wall, ran: wall, waited: 0, stolen: [] }
  const [ran, waited] = readFileSync(schedule, 'utf8').split(' ')
  const processors = readFileSync('/proc/stat', 'utf8').match(/^cpu\d.*/gm) ?? []
  const stolen = processors.map((line) => 10 * Number(line.split(' ')[8]))
  return { wall, ran: Number(ran) / 1e6, waited: Number(waited) / 1e6, stolen }
}

if (file !== undefined) {
  let before = sample()
  let [from, to] = [before, before]
  const timer = setInterval(() => {
    // A pause of the host may fall between the reads of one sample, so its neighbours tell how much was stolen.
    const after = sample()
    const stolen = Math.max(0, ...after.stolen.map((ms, at) => ms - (before.stolen[at] ?? ms)))
    const held = to.wall - from.wall - (to.waited - from.waited) - stolen - everyMs
    if (held > 10) {
      const computing = Math.min(held, to.ran - from.ran)
      appendFileSync(
        file,
        `${held.toFixed(1)} computing ${computing.toFixed(1)} after ${process.uptime().toFixed(2)} s\n`,
      )
    }
    ;[before, from, to] = [from, to, after]
  }, everyMs)
  timer.unref()
}
