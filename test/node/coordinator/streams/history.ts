/**
 * A random history of a streams group. The threads know only what their responses have told them, and the invariants
 * are checked on what they believe to own.
 *
 * The protocol cannot stop a thread that reports not to own a task, misses the response, and then starts the task from
 * an earlier assignment. Such a thread counts as an owner only if the coordinator accepts its commits.
 */
import assert from 'node:assert/strict'
import { range } from '../../../support/range.ts'
import type { Seeded } from '../../../support/seed.ts'
import { counting, noTasks, streamsHeartbeat, streamsJoin } from '../../../support/topologies.ts'
import { defaultSettings, ShardWorld } from '../shard-world.ts'

const groupId = 'app'
const topology = counting('in')
export const namesOf = (tasks) =>
  tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`))

export class StreamsHistory {
  readonly world = new ShardWorld()
  readonly counts = { handovers: 0, lostResponses: 0, replacements: 0, expired: 0 }
  readonly #random: Seeded
  readonly #lastOwners = new Map()
  #threads = []
  #ids = 0

  constructor(random: Seeded) {
    this.#random = random
    this.world.keepsSteps = false
    this.world.topic('in', 1 + random.below(6))
    this.#configure()
  }

  step(): void {
    const [random, { world }] = [this.#random, this]
    const thread = this.#threads.length === 0 ? this.#start() : random.pick(this.#threads)
    const dice = random.below(100)
    if (dice < 48) this.#beat(thread, random.below(8) === 0 ? 'lost' : 'delivered')
    else if (dice < 72) this.#adopt(thread)
    else if (dice < 83) world.pass(random.below(10) === 0 ? 30_000 : 1500)
    else if (dice < 89) void (this.#threads.length < 7 && this.#start())
    else if (dice < 93) this.#stop(thread)
    else if (dice < 97) this.#failOver(thread)
    else if (dice < 98) this.#configure()
    else if (dice < 99) world.deleteTopics('in-changelog')
    else {
      world.deleteTopics('in', 'in-repartition', 'in-changelog')
      world.topic('in', 1 + random.below(6))
    }
    this.#check()
  }

  /** Lets all threads work without faults, and checks that all tasks and standbys are then running, evenly spread. */
  settle(): void {
    if (this.#threads.length === 0) this.#start()
    for (const _ of range(16)) {
      this.world.pass(9000)
      for (const thread of this.#threads) {
        this.#beat(thread, 'delivered')
        this.#adopt(thread)
        this.#check()
      }
    }
    assert.equal(this.#describe().groupState, 'Stable')
    const tasksOf = (id) => range(this.world.partitionsOf('in')).map((partition) => `${id}_${partition}`)
    const running = (role) => this.#threads.map(({ owned }) => namesOf(owned[role]))
    assert.deepEqual(running('activeTasks').flat().sort(), [...tasksOf(0), ...tasksOf(1)])
    const loads = running('activeTasks').map(({ length }) => length)
    assert.ok(Math.max(...loads) - Math.min(...loads) <= 1, `the loads are ${loads.join()}`)
    const processes = new Set(this.#threads.map(({ processId }) => processId)).size
    const copies = Math.min(this.world.settings.streams.standbyReplicas, processes - 1)
    assert.deepEqual(
      running('standbyTasks').flat().sort(),
      range(copies)
        .flatMap(() => tasksOf(1))
        .sort(),
    )
  }

  #adopt(thread): void {
    const added = (role) => namesOf(thread.assigned[role]).filter((task) => !namesOf(thread.owned[role]).includes(task))
    const hasMissedResponse = thread.reported === undefined
    thread.disclaimed = hasMissedResponse
      ? [...thread.disclaimed, ...added('activeTasks'), ...added('standbyTasks')]
      : []
    thread.owned = thread.assigned
  }

  #configure(): void {
    this.world.settings = {
      ...defaultSettings,
      streams: { ...defaultSettings.streams, standbyReplicas: this.#random.below(3) },
    }
  }

  #start(instanceId = this.#random.below(3) === 0 ? `instance-${this.#ids}` : null) {
    const [memberId, processId] = [`member-${this.#ids++}`, `process-${this.#random.below(3)}`]
    const thread = {
      memberId,
      processId,
      instanceId,
      epoch: 0,
      owned: noTasks,
      assigned: noTasks,
      reported: undefined,
      disclaimed: [],
    }
    this.#threads.push(thread)
    return thread
  }

  /** The thread is killed, leaves, or restarts as a static member, perhaps in another process. */
  #stop(thread): void {
    const { memberId, instanceId } = thread
    this.#threads = this.#threads.filter((other) => other !== thread)
    if (this.#random.below(3) === 0) return
    this.world.request(
      'streamsHeartbeat',
      streamsHeartbeat(groupId, memberId, instanceId === null ? -1 : -2, { instanceId }),
    )
    if (instanceId === null) return
    this.#start(instanceId)
    this.counts.replacements++
  }

  #requestOf({ memberId, processId, instanceId, epoch, owned, reported }) {
    if (epoch === 0)
      return streamsJoin(groupId, memberId, topology, { processId, instanceId, rebalanceTimeoutMs: 40_000 })
    return streamsHeartbeat(groupId, memberId, epoch, { instanceId, ...(owned === reported ? {} : owned) })
  }

  #beat(thread, fate: 'lost' | 'delivered'): void {
    const response = this.world.request('streamsHeartbeat', this.#requestOf(thread))
    for (const { name, partitions } of response.missingTopics ?? []) this.world.topic(name, partitions)
    thread.reported = fate === 'lost' ? undefined : thread.owned
    if (fate === 'lost') return void this.counts.lostResponses++
    if (response.error !== 'NONE') {
      assert.match(response.error, /UNKNOWN_MEMBER_ID|FENCED_MEMBER_EPOCH|GROUP_ID_NOT_FOUND/)
      return void Object.assign(thread, { epoch: 0, owned: noTasks, assigned: noTasks })
    }
    thread.epoch = response.memberEpoch
    const { activeTasks, standbyTasks, warmupTasks } = response
    if (activeTasks) thread.assigned = { activeTasks, standbyTasks, warmupTasks }
  }

  /** The coordinator fails with a heartbeat in flight, whose records may or may not survive. */
  #failOver(thread): void {
    const { world } = this
    const before = this.#describe()
    world.compactLog()
    assert.deepEqual(this.#describe(world.replayed()), before)
    world.isReplicated = false
    world.send('streamsHeartbeat', this.#requestOf(thread))
    thread.reported = undefined
    world.reload(this.#random.pick(world.ends))
    world.isReplicated = true
    world.commitLog()
  }

  #describe(shard = this.world.shard) {
    return this.world.peek('describeStreamsGroup', { groupId }, shard)
  }

  #check(): void {
    const members = new Set(this.#describe().members?.map(({ memberId }) => memberId))
    const [active, inProcess] = [new Set(), new Set()]
    for (const thread of this.#threads) {
      const { memberId, processId, owned, disclaimed } = thread
      // A thread whose session has expired may still run, but the coordinator rejects its commits.
      if (!members.has(memberId)) {
        this.counts.expired += Number(thread.epoch > 0)
        for (const task of namesOf(owned.activeTasks)) assert.notEqual(this.#commit(thread, task), 'NONE')
        continue
      }
      for (const task of namesOf([...owned.activeTasks, ...owned.standbyTasks])) {
        if (disclaimed.includes(task)) continue
        assert.ok(!inProcess.has(`${processId} ${task}`), `${processId} holds task ${task} twice`)
        inProcess.add(`${processId} ${task}`)
      }
      for (const task of namesOf(owned.activeTasks)) {
        if (disclaimed.includes(task) && this.#commit(thread, task) !== 'NONE') continue
        assert.ok(!active.has(task), `task ${task} has two active owners`)
        active.add(task)
        if ((this.#lastOwners.get(task) ?? memberId) !== memberId) this.counts.handovers++
        this.#lastOwners.set(task, memberId)
      }
    }
  }

  #commit({ memberId, epoch }, task: string): string {
    const topic = task.startsWith('0') ? 'in' : 'in-repartition'
    const offsets = [
      {
        topic,
        topicId: 'AAAAAAAAAAAAAAAAAAAAAA',
        partition: Number(task.slice(2)),
        offset: 1,
        leaderEpoch: -1,
        metadata: null,
      },
    ]
    return this.world.request('offsetCommit', {
      groupId,
      memberId,
      groupInstanceId: null,
      generationIdOrMemberEpoch: epoch,
      retentionTimeMs: -1,
      apiVersion: 9,
      offsets,
    }).errors[0]
  }
}
