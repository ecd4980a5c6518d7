/** `samsa watch`: a live view of the nodes, the quorum, the partitions and the events, with keys for faults. */
import { once } from 'node:events'
import type { Cluster } from '../../../client/cluster.ts'
import type { NodeId } from '../../../common/ids.ts'
import { onTermination } from '../../../platform/signals.ts'
import { exit } from '../../common/failure.ts'
import { events, eventsFailure } from '../events/events.ts'
import { redraw, say } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import { resolveTarget } from '../target/resolve.ts'
import { Actions } from './actions.ts'
import type { WatchFlags } from './flags.ts'
import { LiveCluster } from './live-cluster.ts'
import { screenOf } from './screen.ts'
import { openScreen } from './terminal.ts'

/** The interval at which the results of a load are shown. */
const loadRedrawMs = 250

/** Shows the view until the user quits. Without a terminal, it follows the events. */
export async function watch(flags: WatchFlags): Promise<number> {
  if (!process.stdout.isTTY || process.env['TERM'] === 'dumb' || flags.json === true)
    return events({ ...flags, follow: true })
  const { state } = await resolveTarget(flags)
  return withDiagnosedCluster(flags, (cluster) => show(cluster, state?.dir))
}

async function show(cluster: Cluster, dir: string | undefined): Promise<number> {
  const ending = new AbortController()
  let selected: NodeId | undefined
  let message = ''
  let drawn = ''
  const draw = (): void => {
    if (ending.signal.aborted) return
    const { observation, described, rates, events: latest } = live
    const ids = observation?.nodes.map(({ id }) => id) ?? []
    if (!ids.includes(selected ?? -1)) selected = observation?.quorum?.leaderId ?? ids[0]
    const view = {
      observation,
      described,
      rates,
      events: latest,
      selected,
      message,
      load: actions?.loadResults,
      hasActions: dir !== undefined,
    }
    // `redraw` leaves the last row empty.
    const size = { columns: process.stdout.columns || 80, rows: (process.stdout.rows || 24) - 1 }
    const lines = screenOf(view, size)
    const screen = JSON.stringify([size, lines])
    if (screen !== drawn) redraw(lines)
    drawn = screen
  }
  const live = new LiveCluster(cluster, dir, draw)
  const report = (text: string): void => {
    message = text
    draw()
    live.refresh()
  }
  const actions = dir === undefined ? undefined : new Actions(dir, report)
  const onKey = (key: string): void => {
    if (key === 'q' || key === 'ctrl-c') return ending.abort(key === 'q' ? exit.ok : exit.interrupted)
    if (key !== 'up' && key !== 'down') return actions?.press(key, selected)
    const ids = live.observation?.nodes.map(({ id }) => id) ?? []
    selected = ids.at((ids.indexOf(selected ?? -1) + (key === 'up' ? -1 : 1)) % ids.length)
    draw()
  }
  const restore = openScreen(onKey, draw)
  const removeListeners = onTermination(() => ending.abort(exit.interrupted))
  const timer = setInterval(() => actions?.loadResults !== undefined && draw(), loadRedrawMs)
  try {
    draw()
    await Promise.race([once(ending.signal, 'abort'), live.run(ending.signal)])
    return ending.signal.reason as number
  } catch (error) {
    throw eventsFailure(error)
  } finally {
    ending.abort()
    clearInterval(timer)
    restore()
    // A closed terminal can send several signals, which must not interrupt the cleanup.
    for (const note of (await actions?.finish()) ?? []) say(note)
    removeListeners()
  }
}
