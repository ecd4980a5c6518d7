/** Keyboard navigation: "/" focuses the search field, and the up and down arrows move through the rows of the list. */
export function handleNavigationKey(event: KeyboardEvent): void {
  const { target, key } = event
  if (!(target instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.altKey) return
  const next = key === '/' ? searchFrom(target) : rowFrom(target, key === 'ArrowDown' ? 1 : key === 'ArrowUp' ? -1 : 0)
  if (next === undefined || next === null) return
  event.preventDefault()
  next.focus()
}

function searchFrom(target: HTMLElement): HTMLElement | null {
  return target.matches('input, textarea, select') ? null : document.querySelector('input[type=search]')
}

function rowFrom(target: HTMLElement, step: 1 | -1 | 0): HTMLElement | undefined {
  if (step === 0 || !target.matches('input[type=search], tbody a')) return undefined
  const links = Array.from(document.querySelectorAll('tbody tr'), (row) => row.querySelector('a')).filter(
    (link) => link !== null,
  )
  const row = target.closest('tr')?.querySelector('a')
  return links[(row === undefined || row === null ? -1 : links.indexOf(row)) + step]
}
