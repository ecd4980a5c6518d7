/** Decides whether the output of this build only adds to a release's output, and lists the intended differences. */

export interface Output {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** The differences that are not additions. Each pattern matches "RELEASE: CONDITION: COMMAND: DIFFERENCE". */
export const knownDifferences: readonly { readonly pattern: RegExp; readonly reason: string }[] = [
  {
    pattern: /leaderless: topic describe( --json)?: exit code 0 became 3/,
    reason: 'Without a controller, 0.7.0 reported that no partition has a problem, although that is unknown.',
  },
  {
    pattern: /leaderless: cluster unregister( --json)?: exit code 6 became 3/,
    reason: 'Without a controller, 0.7.0 reported that a dead broker is alive.',
  },
  {
    pattern: /: (events|schema list|log dump|storage dump) --json: stdout became empty/,
    reason: 'A command that prints an array or a stream reports its failure on stderr, as 0.7.0 did.',
  },
  {
    pattern: /5ed6a16a: (hidden|offline): (lag|group (lag|describe))( --json)?: (the text|\.groups)/,
    reason: 'Since 0.8.0, a total lag is unknown if the lag of one partition is.',
  },
  {
    pattern: /5ed6a16a: hidden: (reassign plan|group reset|status|cluster describe|explain)( --json)?: (exit code|\.)/,
    reason: 'Since 0.8.0, commands count the topics that ACLs hide, and fail if their result would omit one.',
  },
  {
    pattern: /5ed6a16a: invalid: config unset( --json)?: exit code 0 became 5/,
    reason: 'Since 0.8.0, a misspelled config is an error.',
  },
  {
    pattern: /5ed6a16a: (offline: topic alter( --json)?: exit code 3 became 0|moving: reassign execute --json)/,
    reason: 'Since 0.8.0, these commands report the change that they have made.',
  },
  {
    pattern: /: status --json: \.(stores\.\d+\.scrubber|verdicts)\./,
    reason: 'Not a difference: these observations change between two runs.',
  },
  { pattern: / \[\] became false$/, reason: 'A list that is unknown is no longer empty.' },
  {
    pattern: /: status( --json: \.outdatedNodes|: the text ".*Warning: nodes?)/,
    reason: 'Not a difference: a release warns that the nodes run another build.',
  },
  {
    pattern:
      /: (cluster (rebalance|decommission|maintenance (en|dis)able)|leader elect|quorum transfer)( --json)?: (the text|\.)/,
    reason: 'Not a difference: the builds take turns, and each finds the replicas where the previous one has put them.',
  },
  {
    pattern: /leaderless: .* \.failures\.0\.(error|message) /,
    reason: 'Not a difference: the last error before a timeout varies.',
  },
]

/** The keys whose values differ between two runs of one build. */
const volatileKey =
  /^(id|file|password|time|at|producerId|undeclared|.*Ms|.*Ago|.*At|.*Epoch|.*Offset|highWatermark|lag|.*[bB]ytes)$/

/** Returns the first difference that is not an addition, or undefined if there is none. */
export function differenceOf(released: Output, own: Output): string | undefined {
  const isNew =
    released.code === 2 && own.code !== 2 && /unknown (command|option)|is no command|too many arg/.test(released.stderr)
  if (isNew) return undefined
  if (released.code !== own.code) return `exit code ${released.code} became ${own.code}`
  if (released.stdout === '') return undefined
  if (!/^[{[]/.test(released.stdout)) return missingWord(released.stdout, own.stdout)
  if (own.stdout === '') return 'stdout became empty'
  const [before, after] = [released, own].map(({ stdout }) =>
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  )
  return changedValue(before[0], after[0], '')
}

function changedValue(before: unknown, after: unknown, path: string): string | undefined {
  const shown = (value: unknown): string => String(JSON.stringify(value)).slice(0, 90)
  const changed = `${path} ${shown(before)} became ${shown(after)}`
  if (typeof before !== typeof after || Array.isArray(before) !== Array.isArray(after)) return changed
  if (typeof before === 'string') return missingWord(before, after) === undefined ? undefined : changed
  if (typeof before !== 'object' || before === null || after === null) return before === after ? undefined : changed
  if (Array.isArray(before) && before.length !== after.length) return changed
  return Object.entries(before)
    .map(([key, value]) =>
      volatileKey.test(key) && typeof value === typeof after[key]
        ? undefined
        : changedValue(value, after[key], `${path}.${key}`),
    )
    .find((difference) => difference !== undefined)
}

/** Text may gain words and columns. Numbers and ids are ignored, because the JSON output has them too. */
function missingWord(before: string, after: string): string | undefined {
  const [old, now] = [before, after].map(
    (text) => text.replaceAll(/(?<![\w@-])[\w-]{22,24}(?![\w-])|\d[\d.,]*( ?(m?s|min)\b)?/g, '#').match(/\S+/g) ?? [],
  )
  let next = 0
  for (const [index, word] of old.entries()) {
    next = now.indexOf(word, next) + 1
    if (next === 0) return `the text "${old.slice(Math.max(0, index - 3), index + 4).join(' ')}" changed`
  }
  return undefined
}
