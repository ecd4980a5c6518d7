/** Runs one history under several setups, and requires equal results, as the metamorphic tests of Pebble do. */
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { drawHistory, type Operation, shrink } from './operations.ts'
import { Run } from './run.ts'
import { drawSetup, plainSetup, type Setup } from './setup.ts'

const [operations, setups] = [120, 4]

/** Returns the first result that differs from `expected`, or undefined if there is none. */
async function difference(history: readonly Operation[], setup: Setup, expected?: readonly string[]) {
  const plain = expected ?? (await new Run(plainSetup).play(history))
  const actual = await new Run(setup).play(history)
  const at = plain.findIndex((line, i) => line !== actual[i] || /Error|failed/.test(line))
  return at === -1 ? undefined : { expected: plain[at], actual: actual[at], last: actual.at(-1) }
}

/** Returns the shortest failing history that was found for a seed, or undefined if all setups agree. */
async function failureOf(seed: number) {
  const history = drawHistory(seed, operations)
  const expected = await new Run(plainSetup).play(history)
  for (let i = 0; i < setups; i++) {
    const setup = drawSetup(seed * setups + i)
    if ((await difference(history, setup, expected)) === undefined) continue
    const short = await shrink(history, async (part) => (await difference(part, setup)) !== undefined)
    const steps = short.map(({ kind, log, seed: argument }) => `${kind} ${log} (${argument})`)
    return { repeat: repeatRoundCommand(seed), ...(await difference(short, setup)), setup, steps }
  }
  return undefined
}

/** Declares the test for `count` histories. It stops at the first failure, because shrinking takes a while. */
export function compareHistories(firstSeed: number, count: number): void {
  t.setTimeout(600_000 + rounds(count) * 10_000)
  t.test('limits, the speed of the disk and background work change no result', async (t) => {
    let failure
    const first = chooseSeed(firstSeed)
    for (let seed = first; seed < first + rounds(count) && failure === undefined; seed++)
      failure = await failureOf(seed)
    t.strictSame(failure, undefined)
  })
}
