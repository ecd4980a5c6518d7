/** The Raft quorum: its leader, its epoch, and how much of the metadata log each voter has. */
import type { QuorumReplica } from '../../../client/admin/quorum.ts'
import type { Picture, Quorum } from '../live/picture.ts'
import { Badge } from './badge.tsx'
import { Lane, Watermark } from './lane.tsx'
import { count, duration } from './text.ts'

/** The number of entries that a lane shows. It matches the number of cells in the style sheet. */
const span = 32
/**
 * A replica that has not fetched for this long is shown as not fetching. An idle node fetches at least twice a second.
 */
const silentMs = 2000

/** The strip of the metadata log. While no controller responds, it shows the last known state without a leader. */
export function QuorumStrip({ picture: { lastQuorum: quorum, quorumLostAt } }: { readonly picture: Picture }) {
  const isLost = quorumLostAt !== undefined
  if (quorum === undefined) return isLost ? <p class="problem">No active controller is responding.</p> : null
  const { leaderId, leaderEpoch, highWatermark, voters, observers } = quorum
  const end = Math.max(highWatermark, ...voters.map(({ logEndOffset }) => logEndOffset))
  const scale = { end, span }
  return (
    <section class="card strip quorum" aria-label="Raft quorum">
      <header>
        <h2>Raft quorum</h2>
        {isLost ? <Badge tone="warn">waiting for a leader</Badge> : <Badge tone="accent">node {leaderId} leads</Badge>}
        <Badge>epoch {leaderEpoch}</Badge>
        <small>
          Metadata is committed when {Math.floor(voters.length / 2) + 1} of {voters.length} voters have it.
        </small>
      </header>
      <div class="lanes">
        {[...voters, ...observers].map((replica) => {
          const { id, directoryId, logEndOffset } = replica
          const role = !voters.includes(replica) ? 'observer' : id === leaderId ? 'leader' : 'follower'
          const silence = role === 'leader' ? '' : silenceText(quorum, replica)
          return (
            <Lane
              key={`${id} ${directoryId}`}
              {...{ id, scale }}
              state={isLost ? 'unknown' : role}
              isOut={isLost || silence !== ''}
              end={logEndOffset < 0 ? undefined : Math.min(logEndOffset, end)}
              note={silence || (logEndOffset < 0 ? 'end unknown' : `offset ${count(logEndOffset)}`)}
            />
          )
        })}
        {highWatermark >= 0 && <Watermark scale={scale} offset={highWatermark} />}
      </div>
    </section>
  )
}

/** Describes for how long a replica has not fetched from the leader. Returns an empty string if it is fetching. */
function silenceText({ leaderId, voters }: Quorum, { lastFetchTimestamp, logEndOffset }: QuorumReplica): string {
  if (lastFetchTimestamp < 0) return logEndOffset < 0 ? 'no contact' : ''
  // The leader reports its current time as its own last fetch.
  const silence = (voters.find(({ id }) => id === leaderId)?.lastFetchTimestamp ?? 0) - lastFetchTimestamp
  return silence > silentMs ? `silent for ${duration(silence)}` : ''
}
