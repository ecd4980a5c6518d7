/** Matches topics against the regular expressions of consumer groups (KIP-848), in RE2 syntax. */
import { RE2JS, RE2JSSyntaxException } from 're2js'
import type { Millis } from '../../../common/ids.ts'
import type { MatchTopics } from '../../coordinator/groups/shard-types.ts'
import { patternSize } from './pattern-size.ts'

/** Limits on the pattern length and the compiled program size. A pattern that exceeds either is rejected. */
const maxPatternLength = 4096
const maxProgramSize = 10_000
/** The capacity of the LRU cache of compiled patterns. */
const cachedPatterns = 200

type CompiledPattern = { readonly expression: RE2JS } | { readonly error: string }

/**
 * The time limit of one call. Most patterns take a microsecond per name. The slowest accepted patterns take about a
 * hundred microseconds, or a few milliseconds for long names.
 */
const maxBlockingMs: Millis = 10

/**
 * Creates a matcher with a cache of compiled patterns, which must match the whole name. Without a monotonic clock,
 * calls are not limited in time.
 */
export function createMatchTopics(nowMs: () => Millis = () => 0): MatchTopics {
  const cache = new Map<string, CompiledPattern>()

  const compileOnce = (pattern: string): CompiledPattern => {
    const compiled = cache.get(pattern) ?? compile(pattern)
    cache.delete(pattern)
    cache.set(pattern, compiled)
    const [oldest] = cache.keys()
    if (cache.size > cachedPatterns && oldest !== undefined) cache.delete(oldest)
    return compiled
  }

  return (pattern, names, from = 0) => {
    if (pattern.length > maxPatternLength) return { error: `longer than ${maxPatternLength} characters` }
    const compiled = compileOnce(pattern)
    if ('error' in compiled) return compiled
    const topics: string[] = []
    const endMs = nowMs() + maxBlockingMs
    let index = 0
    for (const name of names) {
      if (index++ < from) continue
      if (compiled.expression.testExact(name)) topics.push(name)
      if (nowMs() >= endMs) return { topics, next: index }
    }
    return { topics }
  }
}

function compile(pattern: string): CompiledPattern {
  const { instructions, classes } = patternSize(pattern)
  if (instructions + classes > maxProgramSize) return tooLarge
  try {
    const expression = RE2JS.compile(pattern)
    return expression.programSize() <= maxProgramSize ? { expression } : tooLarge
  } catch (error) {
    // re2js may throw other errors too for an invalid pattern.
    return { error: error instanceof RE2JSSyntaxException ? error.getDescription() : 'it cannot be parsed' }
  }
}

const tooLarge: CompiledPattern = { error: `it compiles to more than ${maxProgramSize} instructions` }
