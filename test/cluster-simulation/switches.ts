/**
 * Plants many bugs in one bundle, so that Samsa is compiled only once. Each affected function gets an alternative body,
 * and `globalThis.plantedBug` selects the active bug.
 */
import { readFileSync } from 'node:fs'
import ts from 'typescript'
import type { Edit } from '../support/mutation.ts'
import type { Mutant } from './mutant.ts'

/** The body of the innermost function that contains a change. */
interface Place {
  readonly start: number
  readonly end: number
  readonly isBlock: boolean
}

interface Variant extends Place {
  readonly name: string
  readonly text: string
}

/** Returns edits that add all mutants to their files. Throws unless each text to replace occurs exactly once. */
export function switchable(mutants: readonly Mutant[]): readonly Edit[] {
  const files = [...new Set(mutants.map(({ file }) => file))]
  return files.map((file) => {
    const find = readFileSync(file, 'utf8')
    const tree = ts.createSourceFile(file, find, ts.ScriptTarget.ESNext, true)
    const variants = mutants
      .filter((mutant) => mutant.file === file)
      .flatMap((mutant) => variantsOf(mutant, find, tree))
    return { file, find, replace: withVariants(find, variants, 0, find.length) }
  })
}

function variantsOf({ name, file, edits }: Mutant, text: string, tree: ts.SourceFile): readonly Variant[] {
  const changes = edits.map(([find, replace]) => {
    const at = text.indexOf(find)
    if (at < 0 || text.includes(find, at + 1)) throw new Error(`mutant ${name}: not once in ${file}: ${find}`)
    // Strip the common prefix and suffix of the two texts, which may extend outside the function.
    let before = 0
    while (before < find.length && find[before] === replace[before]) before++
    let after = 0
    const rest = Math.min(find.length, replace.length) - before
    while (after < rest && find.at(-1 - after) === replace.at(-1 - after)) after++
    const [from, to] = [at + before, at + find.length - after]
    const changed = replace.slice(before, replace.length - after)
    return { at: from, end: to, replace: changed, place: functionAround(tree, from, to) }
  })
  const places = new Map(changes.map(({ place }) => [place.start, place]))
  return [...places.values()].map((place) => {
    let [changed, at] = ['', place.start]
    for (const change of changes.filter(({ place: { start } }) => start === place.start).sort((a, b) => a.at - b.at)) {
      changed += text.slice(at, change.at) + change.replace
      at = change.end
    }
    return { ...place, name, text: changed + text.slice(at, place.end) }
  })
}

function functionAround(tree: ts.SourceFile, from: number, to: number): Place {
  let found: Place | undefined
  const visit = (node: ts.Node): void => {
    if (node.getStart() > from || node.end < to) return
    const { body } = node as { readonly body?: ts.Node }
    if (ts.isFunctionLike(node) && body !== undefined && body.getStart() <= from && body.end >= to)
      found = { start: body.getStart(), end: body.end, isBlock: ts.isBlock(body) }
    ts.forEachChild(node, visit)
  }
  ts.forEachChild(tree, visit)
  if (found === undefined) throw new Error(`${tree.fileName}: no function around ${tree.text.slice(from, to)}`)
  return found
}

/** Returns the source from `from` to `to`, rewritten so that each affected function selects its body at run time. */
function withVariants(text: string, variants: readonly Variant[], from: number, to: number): string {
  const inside = variants.filter(({ start, end }) => start >= from && end <= to)
  const outermost = inside.filter((one) => !inside.some(({ start, end }) => start < one.start && end >= one.end))
  let [result, at] = ['', from]
  for (const { start, end, isBlock } of [...new Map(outermost.map((one) => [one.start, one])).values()].sort(
    (a, b) => a.start - b.start,
  )) {
    const own = outermost.filter((one) => one.start === start)
    const inner = inside.filter((one) => one.start > start && one.end <= end)
    const usual = withVariants(text, inner, start, end)
    const isPlanted = (name: string): string => `globalThis.plantedBug === '${name}'`
    result += text.slice(at, start)
    result += isBlock
      ? // A body may end without returning, and must not fall through to the next one.
        `{ ${own.map((one) => `if (${isPlanted(one.name)}) { ${one.text} return }`).join('\n')}\n${usual.slice(1)}`
      : `(${own.map((one) => `${isPlanted(one.name)} ? (${one.text}) : `).join('')}(${usual}))`
    at = end
  }
  return result + text.slice(at, to)
}
