/** A card that shows a node's state, with buttons for injecting faults. */
import { useState } from 'preact/hooks'
import type { NodeView } from '../../http/api/cluster.ts'
import { RequestError } from '../live/connection.ts'
import type { Picture } from '../live/picture.ts'
import { store } from '../store.ts'
import { useAction } from './action.tsx'
import { Badge } from './badge.tsx'
import { ChangeDialog } from './change-form.tsx'
import { bytes, plural } from './text.ts'
import { nodeHealthOf } from '../live/health.ts'
import { faultText } from '../../../common/fault-text.ts'
import { faultsIn, faultTable } from '../../../common/fault-table.ts'

interface FaultAction {
  readonly action: string
  readonly text: string
  readonly title: string
  readonly request?: object | undefined
}

const cardStates = { good: 'well', warn: 'hurt', bad: 'out', plain: 'unknown' } as const

const faultActions: readonly FaultAction[] = faultsIn('http').flatMap((action) => {
  const { button } = faultTable[action]
  return button === undefined ? [] : { action, ...button }
})

/** The card of one node. */
export function NodeCard({
  node,
  picture,
  confirmsFaults = false,
}: {
  readonly node: NodeView
  readonly picture: Picture
  readonly confirmsFaults?: boolean
}) {
  const { id, faults } = node
  const { run, isBusy, problem } = useAction()
  const [asked, setAsked] = useState<FaultAction>()
  const canInjectFaults = store.connection?.canInjectFaults === true && store.shownAt === undefined
  const { state, label, tone: stateTone } = nodeHealthOf(picture, id)
  const isOut = stateTone === 'bad'
  const hasFaults = faults.length > 0 && !isOut && state !== 'unknown'
  const tone = hasFaults ? 'warn' : stateTone
  return (
    <article class="card node" data-node={id} data-state={cardStates[tone]}>
      <header>
        <h2>Node {id}</h2>
        <Badge tone={stateTone}>{label}</Badge>
        {hasFaults && <Badge tone="warn">{faultText(faults)}</Badge>}
        {picture.cluster?.quorum?.leaderId === id && <Badge tone="accent">controller</Badge>}
      </header>
      <Details node={node} picture={picture} />
      {canInjectFaults && picture.assessment !== undefined && (
        <p class="fault-actions">
          {(isOut || hasFaults || state === 'fenced' || state === 'slow') && (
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

function Details({ node: { id, host, port }, picture }: { readonly node: NodeView; readonly picture: Picture }) {
  const led = picture.health && (picture.health.leaders[id] ?? 0)
  const { disk } = nodeHealthOf(picture, id)
  return (
    <>
      <p class="quiet">
        <span>
          {host}:{port}
        </span>
        {led !== undefined && (
          <span title="Counts all topics, including internal ones">
            {picture.assessment?.isCurrent === true ? 'leads' : 'last known to lead'} {plural(led, 'partition')}
          </span>
        )}
      </p>
      <p class="quiet">
        Disk: {disk === null ? 'unknown' : `${bytes(disk.freeBytes)} of ${bytes(disk.totalBytes)} free`}
      </p>
    </>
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

async function inject(id: number, { action, request }: Pick<FaultAction, 'action' | 'request'>): Promise<void> {
  const isOwn = store.connection?.nodeId === id
  try {
    await store.connection?.request('POST', '/api/chaos', { action, nodes: [id], ...request })
  } catch (error) {
    // If the killed node is the one that received the request, it cannot respond.
    if (!isOwn || !(error instanceof RequestError) || error.error !== 'BROKER_NOT_AVAILABLE') throw error
  }
}

/** Tries to resume the node first, which also shows whether its process still exists. */
async function repair(id: number): Promise<void> {
  const isRunning = await inject(id, { action: 'resume' }).then(
    () => true,
    () => false,
  )
  await inject(id, { action: isRunning ? 'heal' : 'start' })
}
