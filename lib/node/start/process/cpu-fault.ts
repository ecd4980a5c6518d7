/** Simulates a process that gets only a share of the time, as under a CPU quota or on an overloaded host. */
import type { Clock, Timer } from '../../../common/deps.ts'
import { cpuSliceMs } from '../../../common/faults.ts'
import type { Millis } from '../../../common/ids.ts'

/** Blocks the event loop between slices in which it runs. It uses no CPU time, so other nodes are not affected. */
export class CpuFault {
  readonly #clock: Clock
  #timer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Sets the length of each pause. Zero ends the fault. */
  set(pauseMs: Millis): void {
    this.#timer?.cancel()
    if (pauseMs === 0) return
    this.#timer = this.#clock.after(cpuSliceMs, () => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs)
      this.set(pauseMs)
    })
  }
}
