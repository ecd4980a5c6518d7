/**
 * Reports the operations in the turns of a counted node that loads this file with --import; see turn-meter.ts.
 *
 * The node slices its work by time, so a faster machine would put more operations into a turn. Every operation
 * therefore advances the monotonic clock, which bounds the operations in a slice on any machine.
 */
import { appendFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

const operationsPerMs = 10_000
const minReported = 20_000
const operationsPerSample = 1_000_000

const counter = (globalThis.operationCounter ??= Float64Array.of(0, Infinity))
const realNow = performance.now.bind(performance)
performance.now = () => realNow() + counter[0] / operationsPerMs

// A long turn may be rare, so it must show where it was without a second run.
globalThis.onOperationLimit = () => {
  counter[1] = counter[0] + operationsPerSample
  const frames = new Error().stack.split('\n').slice(3)
  const stack = frames.map((frame) => frame.replace(/^ *at |\/.*\//g, '')).join(' < ')
  appendFileSync(process.env['TURNS_FILE'], `${process.pid} at ${stack}\n`)
}

let before = 0
function endTurn(): void {
  const operations = Math.round(counter[0] - before)
  before = counter[0]
  counter[1] = before + operationsPerSample
  if (operations >= minReported) appendFileSync(process.env['TURNS_FILE'], `${process.pid} ${operations}\n`)
  // An unreferenced immediate runs in every turn, but does not keep the event loop from sleeping.
  setImmediate(endTurn).unref()
}
if (isMainThread) endTurn()
