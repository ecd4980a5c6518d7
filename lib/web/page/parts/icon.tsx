/** Line icons, drawn on a grid of 24 by 24 units. */

const paths = {
  logo: 'M5 7h14M5 12h10M5 17h6',
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  live: 'M3 12h4l3-7 4 14 3-7h4',
  topics: 'M4 6h16M4 12h16M4 18h16M9 4v4M15 10v4M11 16v4',
  groups: 'M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM3 20a6 6 0 0 1 12 0M16 4.5a3.5 3.5 0 0 1 0 6M18 15a6 6 0 0 1 3 5',
  clients: 'M4 5h16v11H4zM9 20h6M12 16v4',
  schemas: 'M9 4H8a2 2 0 0 0-2 2v4l-2 2 2 2v4a2 2 0 0 0 2 2h1M15 4h1a2 2 0 0 1 2 2v4l2 2-2 2v4a2 2 0 0 1-2 2h-1',
  connectors: 'M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4',
  transactions: 'M4 8h15l-4-4M20 16H5l4 4',
  nodes: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01',
  reassignments: 'M3 7h4l8 10h6l-3 3M3 17h4M15 7h6l-3-3',
  security: 'M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6z',
  quotas: 'M5 19a9 9 0 1 1 14 0M12 14l4-5',
  more: 'M5 12h1M11.5 12h1M18 12h1',
  good: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM8 12l3 3 5-6',
  warn: 'M12 4l9 16H3zM12 10v4M12 17h.01',
  bad: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM9 9l6 6M15 9l-6 6',
  plain: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM8 12h8',
} as const

/** The name of an icon. */
export type IconName = keyof typeof paths

/** A decorative icon in the colour of the surrounding text. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  )
}
