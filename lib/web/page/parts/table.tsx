/** A virtualized table. It renders only the visible rows, so that it can handle thousands of topics. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useQueryParam } from '../route.ts'

/** A column definition. */
export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Whether the column is right-aligned. */
  readonly isNumber?: boolean
  /** Whether the column takes up the remaining width. */
  readonly isWide?: boolean
  /** Whether the column is hidden on narrow screens. */
  readonly isMinor?: boolean
  /** Explains what the values include. It is shown as a tooltip. */
  readonly hint?: string
  /** The sort key. Clicking the title again reverses the order. Unknown values are sorted last. */
  readonly sortBy?: (row: Row) => string | number | null | undefined
}

const defaultRowPixels = 40
const moreRows = 20

/** A sortable table. `keyOf` must return a stable key for each row. */
export function Table<Row>({
  label,
  columns,
  rows: unsorted,
  keyOf,
  kind = '',
}: {
  readonly label: string
  /** An additional class name. */
  readonly kind?: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
}) {
  const { body, top, rowPixels } = useScrollPosition()
  // The sort order is a column title, with a leading minus for descending order.
  const [order, setOrder] = useQueryParam('sort')
  const isDown = order.startsWith('-')
  const sorting = columns.find(({ title, sortBy }) => sortBy !== undefined && title === order.slice(Number(isDown)))
  const rows = sorting?.sortBy === undefined ? unsorted : sorted(unsorted, sorting.sortBy, isDown)
  const first = Math.max(0, Math.min(top - moreRows, rows.length - moreRows))
  const last = top + Math.ceil(innerHeight / rowPixels) + 2 * moreRows
  const sort = (column: Column<Row>): void =>
    setOrder(`${(column.title === sorting?.title ? !isDown : column.isNumber === true) ? '-' : ''}${column.title}`)
  return (
    <div class={`table ${kind}`} tabIndex={0}>
      <table aria-label={label} aria-rowcount={rows.length + 1}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th
                key={column.title}
                class={classOf(column)}
                scope="col"
                title={column.hint}
                aria-sort={column.title !== sorting?.title ? undefined : isDown ? 'descending' : 'ascending'}
              >
                {column.sortBy === undefined ? (
                  column.title
                ) : (
                  <button type="button" class="sort" onClick={() => sort(column)}>
                    {column.title}
                  </button>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody ref={body}>
          <tr class="space" style={{ height: `${first * rowPixels}px` }} aria-hidden="true" />
          {rows.slice(first, last).map((row, index) => (
            <tr key={keyOf(row)} aria-rowindex={first + index + 2}>
              {columns.map((column) => (
                <td key={column.title} class={classOf(column)} data-title={column.title}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
          <tr class="space" style={{ height: `${Math.max(0, rows.length - last) * rowPixels}px` }} aria-hidden="true" />
        </tbody>
      </table>
    </div>
  )
}

function classOf<Row>({ isNumber, isWide, isMinor }: Column<Row>): string {
  return `${isNumber === true ? 'number' : isWide === true ? 'wide' : ''} ${isMinor === true ? 'minor' : ''}`
}

/** Tracks the first visible row, in steps of `moreRows`, and the height of a row, which depends on the screen width. */
function useScrollPosition() {
  const body = useRef<HTMLTableSectionElement>(null)
  const [top, setTop] = useState(0)
  const [rowPixels, setRowPixels] = useState(defaultRowPixels)
  useEffect(() => {
    const listener = (): void => {
      const pixels = body.current?.rows[1]?.offsetHeight || defaultRowPixels
      const scrolled = Math.max(0, -(body.current?.getBoundingClientRect().top ?? 0))
      setRowPixels(pixels)
      setTop(Math.floor(scrolled / pixels / moreRows) * moreRows)
    }
    // Scroll events do not bubble, so capture them to notice when a dialog scrolls too.
    addEventListener('scroll', listener, { passive: true, capture: true })
    return () => removeEventListener('scroll', listener, { capture: true })
  }, [])
  return { body, top, rowPixels }
}

const { compare } = new Intl.Collator(undefined, { numeric: true })

function sorted<Row>(
  rows: readonly Row[],
  sortBy: NonNullable<Column<Row>['sortBy']>,
  isDown: boolean,
): readonly Row[] {
  return rows.toSorted((first, second) => {
    const [a, b] = [sortBy(first) ?? null, sortBy(second) ?? null]
    if (a === null || b === null) return Number(a === null) - Number(b === null)
    const difference = typeof a === 'number' && typeof b === 'number' ? a - b : compare(String(a), String(b))
    return isDown ? -difference : difference
  })
}
