/** Highlights JSON. It works on the text, so numbers and duplicate fields stay as they are stored. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'

/** Longer documents are shown as plain text, because an element per token would make the tab slow. */
const maxLines = 5000

/** Matches a string, which may be truncated, and the colon that makes it a key; or a number; or a keyword. */
const tokens = /("(?:[^"\\]|\\.)*"?)(\s*:)?|\b(?:true|false|null)\b|-?\b\d[\d.eE+-]*/g

/** Wraps the keys, strings and literals of JSON text in elements with a class for their colour. */
export function highlighted(text: string): ComponentChildren {
  const parts: ComponentChildren[] = []
  let position = 0
  for (const { 0: match, 1: string, 2: colon, index } of text.matchAll(tokens)) {
    const kind = string === undefined ? 'literal' : colon === undefined ? 'string' : 'key'
    parts.push(text.slice(position, index), <span class={`json-${kind}`}>{string ?? match}</span>)
    position = index + (string ?? match).length
  }
  return [...parts, text.slice(position)]
}

const depthOf = (line: string): number => line.search(/\S/)

/** Shows the output of `indented`, with a button that collapses each object and array. */
export function JsonTree({ json }: { readonly json: string }) {
  const [collapsed, setCollapsed] = useState<ReadonlySet<number>>(new Set())
  const rows = useMemo(() => {
    const lines = json.split('\n')
    if (lines.length > maxLines) return json
    const toggle = (start: number): void =>
      setCollapsed(
        new Set(collapsed.has(start) ? [...collapsed].filter((other) => other !== start) : [...collapsed, start]),
      )
    const shown: ComponentChildren[] = []
    for (let index = 0; index < lines.length; index++) {
      const [start, line = ''] = [index, lines[index]]
      const isCollapsed = collapsed.has(start)
      if (isCollapsed) index = lines.findIndex((other, at) => at > start && depthOf(other) === depthOf(line))
      shown.push(
        <span key={start}>
          {/[[{]$/.test(line) && (
            <button
              type="button"
              class="fold"
              aria-label={`Line ${start + 1}: ${line.trim()}`}
              aria-expanded={!isCollapsed}
              onClick={() => toggle(start)}
            />
          )}
          {highlighted(line)}
          {isCollapsed && ` … ${lines[index]?.trim()}`}
          {'\n'}
        </span>,
      )
    }
    return shown
  }, [json, collapsed])
  return (
    <pre class="code tree" tabIndex={0}>
      {rows}
    </pre>
  )
}
