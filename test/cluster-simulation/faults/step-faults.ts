/**
 * Faults that begin at a protocol step. If the step is a message, that message and its retries are lost until the
 * faulty node is back, so that a retry meets a node that has restarted, lost its disk or been paused in the meantime.
 */
import type { Millis } from '../../../lib/common/ids.ts'
import { durationMs } from '../plan.ts'
import type { PlannedFault } from '../planned-fault.ts'
import type { Step } from '../steps.ts'
import { loseMessages } from './lost-messages.ts'
import type { Scene } from './scene.ts'
import { inject } from './schedule.ts'

/** Messages are lost for at most this long after the fault, which is longer than a broker's session. */
const longestReturnMs: Millis = 9000
const relapseMs: Millis = 1500

const isMessage = (name: string): boolean => /^(client|peer|controller) /.test(name)

/** Arms each fault at its time. A fault whose step does not occur until the end of the fault phase is omitted. */
export function scheduleStepFaults(faults: readonly PlannedFault[], scene: Scene): void {
  const { steps, later, world } = scene
  const losses = new Set<Step>()
  /** The steps at which a fault has begun. */
  const used = new Set<string>()
  const isLost = (name: string, peers: Step['peers']): boolean => {
    steps.reach(name, peers)
    return [...losses].some((step) => step.name === name && step.node.process === world.events.current)
  }
  loseMessages(faults.length > 0 ? isLost : undefined)
  for (const fault of faults) {
    const watcher = (step: Step): boolean => {
      if (world.events.now >= durationMs) return true
      if (used.has(step.name) || !isChosen(fault, step, scene)) return false
      used.add(step.name)
      losses.add(step)
      begin(fault, step, scene, () => losses.delete(step))
      return true
    }
    later(fault.atMs, () => steps.watch(watcher))
  }
}

/** A step is chosen with a probability that falls with its count, so that frequent steps do not take all faults. */
function isChosen({ step: wanted = '', node }: PlannedFault, step: Step, { steps, world }: Scene): boolean {
  if (wanted === 'mark' ? isMessage(step.name) : !step.name.startsWith(wanted)) return false
  if (wanted === 'controller ISR expansion') return step.peers.includes(node + 1) && world.random.below(3) > 0
  const isConcerned = step.node.id === node + 1 || step.peers.includes(node + 1)
  return isConcerned && world.random.below(steps.counts.get(step.name) ?? 1) < 2
}

function begin(fault: PlannedFault, step: Step, scene: Scene, endLoss: () => void): void {
  const { steps, later, world, trace } = scene
  const capped = (delayMs: Millis): Millis => Math.max(0, Math.min(delayMs, durationMs - world.events.now))
  const hold = (held: PlannedFault, then?: () => void): void => {
    const holdMs = capped(held.holdMs)
    later(holdMs, inject({ ...held, holdMs }, scene))
    if (then !== undefined) later(holdMs, then)
  }
  // The retry is released when its sender sees the faulty node again, which then has no time to catch up.
  const awaitReturn = (): void => {
    const deadline = world.events.now + capped(longestReturnMs)
    later(capped(longestReturnMs), endLoss)
    steps.watch(({ name, node, peers }) => {
      if (world.events.now >= deadline) return true
      if (node !== step.node || isMessage(name) || !peers.includes(fault.node + 1)) return false
      endLoss()
      const kind = world.random.pick(['stalled-disk', 'stalled-disk', 'pause'] as const)
      later(0, () => hold({ ...fault, kind, holdMs: relapseMs }))
      return true
    })
  }
  trace('STEP', `node ${step.node.id}: ${step.name}`)
  const isPeer = isMessage(step.name) && step.node.id !== fault.node + 1
  later(fault.afterWriteMs ?? 0, () => hold(fault, isPeer ? awaitReturn : endLoss))
}
