/** A search field for lists of names. */
import { useQueryParam } from '../route.ts'

/**
 * Returns the search field, and a filter for names that contain all the words typed. The query is kept in the URL.
 * Enter opens the exact match if `linkOf` returns a link for it, and otherwise the first row of the list.
 */
export function useSearch(what: string, linkOf: (name: string) => string | undefined = () => undefined) {
  const [search, setSearch] = useQueryParam('search')
  const words = search.toLowerCase().split(/\s+/)
  const open = (): void => {
    const link = linkOf(search.trim())
    if (link === undefined) document.querySelector<HTMLElement>('tbody a')?.click()
    else location.hash = link
  }
  return {
    matchesSearch: (name: string): boolean => words.every((word) => name.toLowerCase().includes(word)),
    field: (
      <input
        type="search"
        placeholder={`Search ${what}`}
        aria-label={`Search ${what}`}
        value={search}
        onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        onKeyDown={({ key }) => void (key === 'Enter' && search.trim() !== '' && open())}
      />
    ),
  }
}
