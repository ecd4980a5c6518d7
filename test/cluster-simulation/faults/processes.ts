/** Process and machine faults: kills, power losses, pauses and clock skew. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { LiveReplica } from '../invariants/internals.ts'
import { mainTopic, uncleanTopic } from '../plan.ts'
import { slowDisk } from './disks.ts'
import { cutOff } from './links.ts'
import { endAll, type Injector, longestWaitMs, othersOf, type Scene } from './scene.ts'

/** Returns the fraction of unflushed data that survives a power loss. Often it is zero, on all affected machines. */
const survivingShare = (size: number): number => Math.max(0, 2 * size - 1)

/** Approximate numbers of events that a node needs to open its store, and then to register. */
const eventsOfRecovery = 60
const eventsOfRegistration = 40
/** A truncation that happens longer than this after a link has healed is attributed to a different fault. */
const longestRejoinMs: Millis = 8000

/** The time that a cluster needs to elect a new controller, fence a broker, and elect a new leader. */
const failoverMs: Millis = 15_000

const leaderOf = (topic: string, { internals }: Scene): LiveReplica | undefined =>
  internals
    .replicasByNode()
    .flat()
    .find(({ partition }) => partition.role === 'leader' && partition.topicName === topic)

/** Kills the process. Also cuts the power, if that cannot lose acknowledged records. */
function crash(node: SimulatedNode, { cluster, mayLosePower }: Scene): void {
  if (mayLosePower(node)) cluster.losePower(node, 0)
  else cluster.kill(node)
}

/** Kills a running node, sometimes with a power loss, and restarts it shortly afterwards. */
function crashAndRestart(node: SimulatedNode, scene: Scene): void {
  const { cluster, world, later } = scene
  if (node.process?.isAlive !== true) return
  if (world.random.below(4) === 0) crash(node, scene)
  else cluster.kill(node)
  later(world.random.below(1000), () => cluster.start(node))
}

/** Crashes a node that has just been started at a random step of its recovery or registration. */
export function interruptStart(node: SimulatedNode, scene: Scene): void {
  const { world, steps, later } = scene
  const { process } = node
  if (process === undefined) return
  const crashWithin = (events: number): void => {
    let eventsLeft = world.random.below(events)
    process.onEvent = () => (eventsLeft-- === 0 ? later(0, () => crashAndRestart(node, scene)) : undefined)
  }
  if (world.random.below(3) === 0) crashWithin(eventsOfRecovery)
  else steps.onNext(node, 'the store is open', () => crashWithin(world.random.pick([8, eventsOfRegistration])))
}

export const processFaults = {
  kill(node, _, { cluster }) {
    cluster.kill(node)
    return () => cluster.start(node)
  },
  power(node, { size }, { cluster }) {
    cluster.losePower(node, survivingShare(size))
    return () => cluster.start(node)
  },
  'kill-all'(_, __, { cluster }) {
    for (const node of cluster.nodes) cluster.kill(node)
    return () => cluster.startAll()
  },
  'power-all'(_, { size }, { cluster }) {
    for (const node of cluster.nodes) cluster.losePower(node, survivingShare(size))
    return () => cluster.startAll()
  },
  'interrupted-start'(node, _, scene) {
    crash(node, scene)
    return () => {
      scene.cluster.start(node)
      interruptStart(node, scene)
    }
  },
  // A leader is cut off with records that the others lack. It may crash just after it has truncated them.
  'deposed-leader'(planned, { size }, scene) {
    const { steps, world, later } = scene
    const node = leaderOf(mainTopic, scene)?.node ?? planned
    const heal = cutOff(node, othersOf(node, scene), scene)
    return () => {
      heal()
      const healedAt = world.events.now
      if (size < 0.3) return
      steps.onNext(node, 'a follower truncates its log', () => {
        if (world.events.now < healedAt + longestRejoinMs) later(size ** 4 * 2000, () => crashAndRestart(node, scene))
      })
    }
  },
  // A leader commits records while its only follower is down, and is killed or isolated when the follower returns.
  'lost-leader'(_, { size }, scene) {
    const { cluster, later } = scene
    const leader = leaderOf(uncleanTopic, scene)
    const follower = cluster.nodes.find(
      ({ id }) => id !== leader?.node.id && leader?.partition.image?.replicas.includes(id),
    )
    if (leader === undefined || follower === undefined) return () => undefined
    cluster.kill(follower)
    return () => {
      if (size < 0.5) cluster.kill(leader.node)
      const heal = cutOff(leader.node, othersOf(leader.node, scene), scene)
      cluster.start(follower)
      later(failoverMs, endAll([heal, () => cluster.start(leader.node)]))
    }
  },
  // All nodes crash after a write has begun, but before it can be on any disk.
  'busy-crash'(node, { size }, scene) {
    const { cluster, later } = scene
    const restoreDisks = endAll(cluster.nodes.map(({ machine }) => slowDisk(machine, 500 + size * 2000)))
    let hasCrashed = false
    const crashAll = (): void => {
      if (hasCrashed) return
      hasCrashed = true
      for (const other of cluster.nodes) crash(other, scene)
      restoreDisks()
      later(500 + size * 2000, () => cluster.startAll())
    }
    return () => {
      node.machine.disk.onWrite(() => later(40 + size * 100, crashAll))
      later(longestWaitMs, crashAll)
    }
  },
  // The node is isolated and then killed, so no other node knows what it last told its clients.
  'last-words'(node, { size }, scene) {
    const heal = cutOff(node, othersOf(node, scene), scene)
    return () => {
      scene.cluster.kill(node)
      heal()
      scene.later(500 + size * 6000, () => scene.cluster.start(node))
    }
  },
  // The node misses records while it is isolated. The other nodes are then killed, so it may lead without them.
  'left-behind'(node, { size }, scene) {
    const others = othersOf(node, scene)
    const heal = cutOff(node, others, scene)
    return () => {
      for (const other of others) scene.cluster.kill(other)
      heal()
      others.forEach((other, at) => scene.later(200 + (at + size) * 2000, () => scene.cluster.start(other)))
    }
  },
  pause({ process }, _, { world }) {
    process?.pause()
    return () => process?.resume(world.events.now)
  },
  'clock-jump'({ process }, { size }) {
    if (process !== undefined) process.wallClockMs += (size - 0.5) * 1_200_000
    return () => void (process !== undefined && (process.wallClockMs = 0))
  },
  'clock-rate'({ process }, { size }, { world }) {
    process?.setClockRate(0.8 + size * 0.4, world.events.now)
    return () => process?.setClockRate(1, world.events.now)
  },
} satisfies Record<string, Injector>
