/** An operator who does only what the nodes and docs/operate/recovery.md advise. */
import { epochIdOf } from '../../../lib/common/epoch-ids.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { planRecovery } from '../../../lib/node/start/disk/quorum-recovery.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { Store } from '../../../storage/types.ts'
import { random, type SimulatedNode } from '../cluster.ts'
import { repair } from '../faults/disks.ts'
import type { Scene } from '../faults/scene.ts'
import { eventually, type JobDeps } from '../jobs/job.ts'
import { progressMs, whyNotWhole } from '../progress.ts'
import type { Disk } from '../world/disk.ts'
import { withCopy, withStore } from './offline-stores.ts'

/** How long the operator waits for an election before following the advice of a waiting node. */
const patienceMs: Millis = 40_000

export class AdvisedOperator {
  /** The disks of the nodes that stayed out. */
  readonly setAside: Disk[] = []
  /** Called when all nodes are stopped, and a recovery has ended the cluster's history. */
  onRecovery = (): void => undefined
  /** Called when the operator has set the directory of a node aside. */
  onSetAside = (): Promise<void> => Promise.resolve()
  readonly #scene: Scene
  readonly #deps: JobDeps

  constructor(scene: Scene, deps: JobDeps) {
    this.#scene = scene
    this.#deps = deps
  }

  /** Follows advice until all nodes are ready, all replicas are in sync, and all controllers vote. */
  async restoreService(): Promise<void> {
    const { cluster } = this.#scene
    const { clock, choice } = this.#deps
    const since = clock.monotonic()
    let mayRecover = true
    await eventually(this.#deps, patienceMs + 2 * progressMs, async () => {
      const out = cluster.nodes.find(({ advice }) => advice?.includes('stays out'))
      const isWaiting = cluster.nodes.some(
        ({ advice, running }) => running === undefined && advice?.includes('samsa quorum recover'),
      )
      if (
        mayRecover &&
        (out === undefined ? isWaiting && clock.monotonic() > since + patienceMs : choice.below(4) === 0)
      ) {
        mayRecover = false
        cluster.messages.add(out === undefined ? 'operator: no election' : 'operator: keeps the history of the node')
        await this.recover(out)
        cluster.startAll()
      } else if (out !== undefined) {
        cluster.messages.add('operator: keeps the history of the cluster')
        this.setAside.push(out.machine.disk.copy('blocks'))
        repair(out, this.#scene)
        await this.onSetAside()
      }
      return whyNotWhole(this.#scene) ?? this.#whyNotAgreed()
    })
  }

  #whyNotAgreed(): string | undefined {
    const { nodes } = this.#scene.cluster
    const views = nodes.map(({ running }) => `${running?.quorum.leader} ${running?.quorum.image.epoch}`)
    if (new Set(views).size > 1) return 'the nodes follow different controllers'
    const observer = nodes.find(({ isController, running }) => isController && !running?.quorum.raftStatus().isVoter)
    return observer && `node ${observer.id} is not a voter`
  }

  /** Stops all nodes, recovers from `source` or else from the newest controller, and starts the new voter. */
  async recover(source?: SimulatedNode): Promise<void> {
    const { cluster } = this.#scene
    for (const node of cluster.nodes) cluster.kill(node)
    const controllers = cluster.nodes.filter(({ isController }) => isController)
    const ends = await Promise.all(
      controllers.map(({ machine }) => withCopy(machine.disk, async ({ metadata }) => metadata.endOffset)),
    )
    const target =
      source?.isController === true ? source : (controllers[ends.indexOf(Math.max(...ends))] as SimulatedNode)
    const copied = source?.isController === false ? await withCopy(source.machine.disk, inMemory) : undefined
    this.#deps.trace(`recovers node ${target.id} with the metadata of node ${(source ?? target).id}`)
    await withStore(target.machine, async (store) =>
      (await planRecovery(store, copied ?? store, epochIdOf(random.uuid()))).execute(Date.now()),
    )
    cluster.messages.add('operator: recovers')
    this.onRecovery()
    cluster.start(target)
    while (target.running === undefined) await delay(this.#deps.clock, 200)
  }
}

/** Reads the metadata of a store, because a simulated process can open only the disk of its own machine. */
async function inMemory({ identity, history, metadata }: Store): Promise<Store> {
  const { startOffset, endOffset, quorumState, lineage, lostEntries } = metadata
  const [snapshot, entries] = [await metadata.latestSnapshot(), await metadata.read(startOffset, 1 << 30)]
  const reads = {
    latestSnapshot: async () => snapshot,
    read: async (from: number) => entries.slice(from - startOffset),
  }
  return { identity, history, metadata: { startOffset, endOffset, quorumState, lineage, lostEntries, ...reads } }
}
