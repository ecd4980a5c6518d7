/** The problems and warnings of the cluster, as `samsa status` prints them. */
import type { Picture } from '../live/picture.ts'
import { linkTo } from '../route.ts'
import { Badge } from './badge.tsx'
import { Card } from './layout.tsx'
import { profileFlag } from '../console.ts'

/** A card with the evidence and the fix for each finding. It renders nothing if there are none. */
export function Findings({ picture: { assessment } }: { readonly picture: Picture }) {
  const findings = [
    ...(assessment?.problems ?? []).map((problem) => ({ ...problem, isWarning: false })),
    ...(assessment?.warnings ?? []).map((warning) => ({ ...warning, partitions: undefined, isWarning: true })),
  ]
  if (findings.length === 0) return null
  return (
    <Card title="Problems and warnings">
      <ul class="rows">
        {findings.map(({ kind, nodes, message, command, partitions, isWarning }) => (
          <li key={message} data-finding={`${kind} ${nodes.join()}`.trim()}>
            <span>{message}</span>
            <Badge tone={isWarning ? 'warn' : 'bad'}>{isWarning ? 'Warning' : 'Problem'}</Badge>
            {partitions !== undefined && (
              <small>
                {partitions.map(({ topic, partition }, index) => [
                  index > 0 && ', ',
                  <a key={index} href={linkTo('live', topic)}>{`${topic}/${partition}`}</a>,
                ])}
              </small>
            )}
            {kind === 'rejectedClient' && (
              <small>
                <a href={linkTo('clients')}>Show the clients</a>
              </small>
            )}
            {command !== null && kind !== 'rejectedClient' && (
              <small>
                Fix: <code>{isLocalCommand(command) ? command : command + profileFlag}</code>
              </small>
            )}
          </li>
        ))}
      </ul>
    </Card>
  )
}

function isLocalCommand(command: string): boolean {
  return /^samsa (chaos|node|restart|up)\b/.test(command)
}
