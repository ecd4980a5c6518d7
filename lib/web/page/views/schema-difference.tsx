/** The differences between two texts of a schema. */
import { diffArrays } from 'diff'
import { useMemo } from 'preact/hooks'
import type { VersionJson } from '../../../client/schemas/registry-client.ts'
import { useData } from '../parts/action.tsx'
import { Loading } from '../parts/layout.tsx'
import { highlighted } from '../records/json-tree.tsx'
import { indented } from '../records/values.ts'

/** Versions with more changed lines are shown as entirely different, so that the tab stays responsive. */
const maxEditLength = 2000

/** Returns the path of a version in the registry's API. */
export function versionPath(subject: string, version: number | 'latest'): string {
  return `/subjects/${encodeURIComponent(subject)}/versions/${version}`
}

/** Shows `text` with the lines that were added and removed since the version at `path`. */
export function Difference({ path, text }: { readonly path: string; readonly text: string }) {
  const state = useData<VersionJson>(path)
  const before = state.data && (indented(state.data.schema) ?? state.data.schema)
  const changes = useMemo(() => {
    const [older, newer] = [before?.trimEnd().split('\n') ?? [], text.trimEnd().split('\n')]
    // A line that only gains a comma, because a field follows it now, has not changed.
    const comparator = (a: string, b: string): boolean => a.replace(/,$/, '') === b.replace(/,$/, '')
    const replaced = [
      { removed: true, added: false, value: older },
      { removed: false, added: true, value: newer },
    ]
    return diffArrays(older, newer, { comparator, maxEditLength }) ?? replaced
  }, [before, text])
  if (before === undefined) return <Loading state={state} />
  return (
    <pre class="code diff" tabIndex={0}>
      {changes.flatMap(({ added, removed, value }) => {
        const Line = added ? 'ins' : removed ? 'del' : 'span'
        return value.map((line) => (
          <Line>
            {highlighted(line)}
            {'\n'}
          </Line>
        ))
      })}
    </pre>
  )
}
