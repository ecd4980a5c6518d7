/** Draws the slow nodes and the bad links, each with its evidence and cost. */
import { isSlowness } from '../../../common/health/problem.ts'
import type { Picture } from '../live/picture.ts'

/** One row for each problem. A bad link is a broken line between its two nodes. */
export function Slowness({ picture }: { readonly picture: Picture }) {
  return (
    <>
      {picture.assessment?.problems.filter(isSlowness).map(({ nodes, summary, message }) => (
        <p class="banner slowness" data-tone="warn" role="status" key={nodes.join()}>
          <svg viewBox={`0 0 ${nodes.length === 1 ? 28 : 112} 28`} role="img" aria-label={summary}>
            {nodes.length > 1 && <path d="M28 14h18M66 14h18M51 9l10 10M61 9l-10 10" />}
            {nodes.map((id, index) => (
              <g transform={`translate(${14 + 84 * index} 14)`} key={id}>
                <circle r="13" />
                <text>{id}</text>
              </g>
            ))}
          </svg>
          {message}
        </p>
      ))}
    </>
  )
}
