/** Describes the observations of the run without faults, or why the application cannot be checked. */
import { enumeration } from '../../../../common/enumeration.ts'
import { addTo } from '../../../../common/lists.ts'
import { count, plural, ranges } from '../../../../common/quantities.ts'
import type { Irregularity, Learned } from './behaviour.ts'
import type { Behaviour, OutputCounts } from './events.ts'
import { describePlace, formatPlace, type Match, type MatchedRecord, stringsOf } from './match.ts'
import { commandDestination, type Observation, recordName } from './observation.ts'
import { kindCount, type MadeRecord, type SampleProblem, type Workload } from './sample.ts'
import { outputsText } from './text.ts'

/** How the outputs in one destination relate to the records that were sent. */
export interface Links {
  /** The number of outputs that belong to an input record, and the number of others. */
  linked: number
  unlinked: number
  /** An output that belongs to no input record. */
  example: MatchedRecord | undefined
  /** The locations in which ids were found, including locations that `--match` does not select. */
  readonly places: Set<string>
}

/** The observations of the run without faults. */
export interface Baseline {
  readonly seen: Observation
  readonly workload: Workload
  readonly learned: Learned
  /** The first records that were sent. */
  readonly sent: readonly MadeRecord[]
  readonly links: ReadonlyMap<string, Links>
  /** The rows of the final state, if it is checked. */
  readonly rows: readonly string[]
}

/** Returns why the outputs of a run with faults could not be judged, or undefined if they can. */
export function findObstacle(baseline: Baseline): SampleProblem | undefined {
  const { seen, links, learned } = baseline
  const unrelated = [...links].find(([, { linked, unlinked }]) => linked === 0 && unlinked > 0)
  if (unrelated !== undefined) return unrelatedOutput(baseline, ...unrelated)
  const hasNoState = seen.begun?.stateOption === '--state' && baseline.rows.length === 0
  const hasNoOutput =
    links.size > 0 ? [...links.values()].every(({ linked }) => linked === 0) : seen.deliveries.size === 0
  if (hasNoOutput || hasNoState)
    return noOutput(baseline, hasNoOutput && links.size > 0 ? seen.destinations : ['its state'])
  const [unused] = Object.entries(seen.judged?.calls ?? {}).find(([, requests]) => requests === 0) ?? []
  if (unused !== undefined)
    return {
      problem: `${seen.begun?.name} sent no request to the proxy for ${unused}, so that dependency cannot be made to fail`,
      advice: `The application must take the address from the environment variable ${unused}.`,
    }
  return learned.irregularity === undefined ? undefined : irregularOutput(baseline, learned.irregularity)
}

const stateAdvice =
  'If the output combines records, as balances, counters and latest values do, check it with "samsa chaos app --state".'

function unrelatedOutput({ workload, sent, links }: Baseline, destination: string, found: Links): SampleProblem {
  const { match } = workload
  const isCommand = destination === commandDestination
  const candidate = suggestMatch(match, sent, found)
  // Do not suggest `--match key` for `--result`. A row per key is an aggregate, which is printed as one line however
  // often a record was counted, so duplicates would go unnoticed.
  const suggestion = isCommand && candidate === 'key' ? undefined : candidate
  const advice = [
    `An input record:  ${recordText(sent[0])}`,
    isCommand ? `A printed line:   ${valueText(found.example)}` : `An output record: ${recordText(found.example)}`,
    stateAdvice,
    ...(suggestion === undefined
      ? ['If each record has its own output, set --match to a field, key or header that the application copies to it.']
      : [`Does each record have its own output? Use --match ${suggestion}.`]),
    'Note that --match makes that value unique, and only counts outputs, so it cannot detect a wrong total.',
    ...(isCommand ? ['If these lines are from an earlier run, the application has stored nothing in this run.'] : []),
    ...(!isCommand && links.size > 1 ? [`To check only the other output, remove ${destination} from --out.`] : []),
  ]
  const where = isCommand ? 'that --result prints' : `in ${destination}`
  const place = match.output === undefined ? '' : ` in its ${describePlace(match.output)}`
  return {
    problem: `cannot relate the output ${where} to the input: no output has the ${describePlace(match.input)} of an input record${place}`,
    advice: advice.join('\n'),
  }
}

/** Suggests a location that holds the id, or else an identifying value of the input that the output repeats. */
function suggestMatch(match: Match, sent: readonly MadeRecord[], { places, example }: Links): string | undefined {
  const [place] = places
  if (place !== undefined)
    return place === '' || place === formatPlace(match.input)
      ? formatPlace(match.input)
      : `${formatPlace(match.input)}=${place}`
  const outputs = example === undefined ? [] : [...stringsOf(example).values()].flat()
  const repeated = sent
    .flatMap((record) => [...stringsOf(record)])
    .filter(([, [text = '']]) =>
      outputs.some((output) => output === text || (text.length > 3 && output.includes(text))),
    )
    .map(([name]) => name)
  return repeated.find((name) => /(id|number|ref|reference)$/i.test(name)) ?? repeated.find((name) => name === 'key')
}

function noOutput({ seen, sent }: Baseline, destinations: readonly string[]): SampleProblem {
  const { elsewhere = [], openTransactions = [] } = seen.judged ?? {}
  const hasCommitted = [...seen.commits.values()].flat().some(({ t }) => t >= 0)
  const advice = [
    `An input record: ${recordText(sent[0])}`,
    hasCommitted ? 'The application committed offsets.' : 'The application committed no offsets.',
    ...(openTransactions.length > 0 ? [`A transaction is still open in ${openTransactions.join(', ')}.`] : []),
    ...(elsewhere.length > 0
      ? [`It wrote to other topics. If they hold its output, use --out ${elsewhere.join(',')}.`]
      : []),
    'If it rejects or filters out these records, give it records that it accepts with --sample FILE.',
    'If it joins them with a table, populate the topic of that table with --lookup TOPIC=FILE.',
    'If it has stored offsets from an earlier run outside Kafka, delete them.',
  ]
  return {
    problem: `without faults, ${seen.begun?.name} wrote no output to ${destinations.join(', ')} for ${plural(seen.inputs.size, 'record')}, so there is nothing to check`,
    advice: advice.join('\n'),
  }
}

function irregularOutput({ seen, workload, links }: Baseline, { fewer, more }: Irregularity): SampleProblem {
  const { match } = workload
  const isLoss = fewer.counts.some((outputs, index) => outputs === 0 && (more.counts[index] ?? 0) > 0)
  const places = [...links.values()].find((found) => found.places.size > 1)?.places ?? []
  const options = [...places].filter((place) => place !== '').map((place) => `${formatPlace(match.input)}=${place}`)
  const advice = [
    ...[more, fewer].map(
      ({ input, counts }) => `${match.name} ${input.id} (${recordName(input)}) has ${countsText(seen, counts)}.`,
    ),
    'These records differ only in their id and key. Look up both ids in the log of the application to find the reason:',
    `- The application ${isLoss ? 'loses' : 'duplicates'} output even without faults, which is a bug.`,
    '- The output depends on the id, the key, earlier records or chance, as with aggregation, deduplication or sampling.',
    `  ${stateAdvice}`,
    `  Otherwise, leave that behavior untested: change --sample, --match or --out to avoid it, or use --expect ${isLoss ? 'at-most-once to check only for duplicates' : 'at-least-once to check only for missing output'}.`,
    ...(options.length > 1 && match.output === undefined
      ? [
          `- The output also contains the ids of other records. Specify the field that holds the id of its input: --match ${options.join(' or --match ')}.`,
        ]
      : []),
  ]
  return {
    problem: `cannot learn the normal output of ${seen.begun?.name}: without faults, equal records had different numbers of outputs`,
    advice: advice.join('\n'),
  }
}

/** Describes the normal behaviour, unless every record simply has one output, in order. */
export function behaviourLines({ seen, workload, learned, links }: Baseline): readonly string[] {
  const { outputs, isOrdered }: Behaviour = learned.normal
  const kinds = new Map<string, number[]>()
  for (const [kind, alternatives] of outputs.entries())
    addTo(
      kinds,
      alternatives
        .map((counts) => countsText(seen, counts))
        .sort()
        .join(' or '),
      kind,
    )
  const isPlain = seen.destinations.length <= 1 && outputs.flat(2).every((number) => number === 1)
  const maxLines = 6
  const lines = [...kinds].map(([text, same]) => `${kindsText(workload, same)} ${text}.`)
  return [
    ...(isPlain ? [] : lines.slice(0, maxLines)),
    ...(lines.length > maxLines ? [`The other sample records have ${lines.length - maxLines} more patterns.`] : []),
    ...[...links].flatMap(([destination, { linked, unlinked }]) =>
      linked === 0
        ? [`Nothing was written to ${destination}, so output that is missing there cannot be detected.`]
        : unlinked > 0 && destination !== commandDestination
          ? [
              `${count(unlinked)} of the records in ${destination} do not contain the id of an input record, and are ignored.`,
            ]
          : [],
    ),
    ...(isOrdered
      ? []
      : ['Output with the same key was out of order, so order is not checked. Use --ordered to require it.']),
  ]
}

function kindsText(workload: Workload, kinds: readonly number[]): string {
  if (kinds.length === kindCount(workload)) return 'Each record has'
  const { topics, sample } = workload
  const parts = topics.flatMap((topic, index) => {
    const numbers = kinds
      .filter((kind) => kind % topics.length === index)
      .map((kind) => Math.floor(kind / topics.length) + 1)
    const which =
      numbers.length === sample.length ? 'records' : `sample record${numbers.length > 1 ? 's' : ''} ${ranges(numbers)}`
    return numbers.length === 0 ? [] : [topics.length === 1 ? which : `${which} in ${topic}`]
  })
  return `The output of ${enumeration(parts)} is`
}

function countsText({ destinations }: Observation, counts: OutputCounts): string {
  const parts = destinations.flatMap((name, index) =>
    counts[index] === 0 ? [] : [outputsText(counts[index] ?? 0, name)],
  )
  return parts.length === 0 ? 'nothing' : enumeration(parts)
}

const decoder = new TextDecoder()

/** Formats a record on one line. */
export function recordText(record: MatchedRecord | undefined): string {
  const key = record?.key ?? null
  return `${valueText(record)}${key === null ? '' : ` with key ${shortText(key)}`}`
}

function valueText(record: MatchedRecord | undefined): string {
  return shortText(record?.value ?? null)
}

function shortText(bytes: Uint8Array | null): string {
  const text = bytes === null ? 'null' : decoder.decode(bytes).replaceAll(/\p{Cc}/gu, ' ')
  return text.length > 200 ? `${text.slice(0, 200)}…` : text
}
