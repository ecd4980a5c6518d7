/** Prints the CPU time of the longest turn of the event loop for each step of the overload test. It needs Linux. */
import { startTurnMeter } from '../support/counting/turn-meter.ts'
import { measureSteps } from './scenario.ts'

const goalMs = 50

const meter = await startTurnMeter('times')
const times: number[] = []
try {
  for await (const { name, longest, expiredLeases } of measureSteps(meter)) {
    times.push(longest)
    console.log(
      `${String(longest || '<10').padStart(5)} ms  ${name}${expiredLeases > 0 ? ` (${expiredLeases} leases expired)` : ''}`,
    )
  }
} finally {
  await meter.close()
}
console.log(`${times.filter((ms) => ms <= goalMs).length} of ${times.length} steps met the goal of ${goalMs} ms.`)
