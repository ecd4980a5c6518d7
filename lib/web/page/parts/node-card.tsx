/** A card that shows a node's state, with buttons for injecting faults. */
import { useState } from 'preact/hooks'
import type { NodeView } from '../../http/api/cluster.ts'
import type { PartitionMetrics } from '../../http/live/partition-metrics.ts'
import { RequestError } from '../live/connection.ts'
import { faultText } from '../live/moments.ts'
import { type Picture, silenceOf } from '../live/picture.ts'
import { store } from '../store.ts'
import { useAction } from './action.tsx'
import { Badge } from './badge.tsx'
import { ChangeDialog } from './change-form.tsx'
import { plural } from './text.ts'

interface FaultAction {
  readonly action: string
  readonly text: string
  readonly title: string
  readonly more?: object | undefined
}

const tones = { well: 'good', hurt: 'warn', out: 'bad', unknown: 'plain' } as const

const faultActions: readonly FaultAction[] = [
  { action: 'kill', text: 'Kill', title: 'Kills the process immediately, like kill -9' },
  { action: 'pause', text: 'Pause', title: 'Freezes the process while its connections stay open' },
  { action: 'isolate', text: 'Isolate', title: 'Blocks all traffic to and from other nodes' },
  { action: 'slow', text: 'Slow down', title: 'Delays messages to other nodes by 300 ms', more: { delayMs: 300 } },
]

/** The card of one node. `shown` lists the watched partitions, the only ones whose data is current. */
export function NodeCard({
  node,
  picture,
  shown = [],
  confirmsFaults = false,
}: {
  readonly node: NodeView
  readonly picture: Picture
  readonly shown?: readonly PartitionMetrics[]
  readonly confirmsFaults?: boolean
}) {
  const { id, fenced, faults, host, port } = node
  const { run, isBusy, problem } = useAction()
  const [asked, setAsked] = useState<FaultAction>()
  const canInjectFaults = store.connection?.canInjectFaults === true && store.shownAt === undefined
  const led = picture.health && (picture.health.leaders[id] ?? 0)
  const isOut = fenced || (shown.length > 0 && silenceOf(picture, id) !== undefined)
  const isKnown = store.connection?.isLost !== true || store.shownAt !== undefined
  const state = !isKnown ? 'unknown' : isOut ? 'out' : faults.length > 0 ? 'hurt' : 'well'
  return (
    <article class="card node" data-node={id} data-state={state}>
      <header>
        <h2>Node {id}</h2>
        <Badge tone={tones[state]}>
          {!isKnown ? 'unknown' : fenced ? 'down' : isOut ? 'not responding' : faultText(faults) || 'up'}
        </Badge>
        {picture.cluster?.quorum?.leaderId === id && <Badge tone="accent">controller</Badge>}
      </header>
      <p class="quiet">
        <span>
          {host}:{port}
        </span>
        {led !== undefined && (
          <span title="Counts all topics, including internal ones">leads {plural(led, 'partition')}</span>
        )}
      </p>
      {canInjectFaults && isKnown && (
        <p class="fault-actions">
          {state !== 'well' && (
            <button
              type="button"
              class="primary"
              aria-label={`Repair node ${id}`}
              title="Restarts the node, or removes its faults"
              disabled={isBusy}
              onClick={() => run(() => repair(id))}
            >
              Repair
            </button>
          )}
          {!isOut &&
            faultActions.map((fault) => (
              <button
                type="button"
                key={fault.action}
                aria-label={`${fault.text} node ${id}`}
                title={fault.title}
                disabled={isBusy}
                onClick={() => (confirmsFaults ? setAsked(fault) : run(() => inject(id, fault)))}
              >
                {fault.text}
              </button>
            ))}
        </p>
      )}
      {problem}
      {asked && <Confirmation id={id} fault={asked} close={() => setAsked(undefined)} />}
    </article>
  )
}

function Confirmation({
  id,
  fault,
  close,
}: {
  readonly id: number
  readonly fault: FaultAction
  readonly close: () => void
}) {
  const plan = () => ({ preview: <p>{fault.title}. "Repair" restores the node.</p>, apply: () => inject(id, fault) })
  return <ChangeDialog title={`${fault.text} node ${id}`} verb={fault.text} plan={plan} done={close} close={close} />
}

async function inject(id: number, { action, more }: Pick<FaultAction, 'action' | 'more'>): Promise<void> {
  const isOwn = store.connection?.nodeId === id
  try {
    await store.connection?.request('POST', '/api/chaos', { action, nodes: [id], ...more })
  } catch (error) {
    // If the killed node is the one that received the request, it cannot respond.
    if (!isOwn || !(error instanceof RequestError) || error.error !== 'BROKER_NOT_AVAILABLE') throw error
  }
}

/** Tries to resume the node first, because the web UI cannot tell a killed node from a paused or isolated one. */
async function repair(id: number): Promise<void> {
  const isRunning = await inject(id, { action: 'resume' }).then(
    () => true,
    () => false,
  )
  await inject(id, { action: isRunning ? 'heal' : 'start' })
}
