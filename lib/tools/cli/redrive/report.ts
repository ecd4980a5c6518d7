/** Counts the dead letters of a redrive, and prints the result. */
import { count, plural } from '../../../common/quantities.ts'
import { visible } from '../../common/visible-text.ts'
import type { Planned, Sendable } from '../../redrive/plan.ts'
import { print, say, table } from '../shared/output.ts'

const maxExamples = 10
/** Error messages often contain ids, so the number of distinct ones must be limited. */
const maxGroups = 20
const [reasonWidth, valueWidth] = [80, 40]

interface Counted {
  readonly topic: string
  readonly reason: string | null
  count: number
}

/** Collects a summary whose size does not depend on the number of dead letters. */
export class RedriveReport {
  readonly counts = { send: 0, alreadySent: 0, notSelected: 0, impossible: 0 }
  readonly #groups = new Map<string, Counted>()
  readonly #examples: ReturnType<typeof exampleOf>[] = []
  readonly #problems: { readonly partition: number; readonly offset: number; readonly problem: string }[] = []

  get total(): number {
    return Object.values(this.counts).reduce((sum, value) => sum + value)
  }

  add(planned: Planned): void {
    const { outcome, partition, offset } = planned
    this.counts[outcome]++
    if (outcome === 'impossible' && this.#problems.length < maxExamples)
      this.#problems.push({ partition, offset, problem: planned.problem })
    if (outcome !== 'send') return
    if (this.#examples.length < maxExamples) this.#examples.push(exampleOf(planned))
    const { topic } = planned.target
    const isListed = this.#groups.size < maxGroups || this.#groups.has(`${topic} ${planned.letter.reason}`)
    const reason = isListed ? planned.letter.reason : '(other reasons)'
    const group = this.#groups.get(`${topic} ${reason}`) ?? { topic, reason, count: 0 }
    group.count++
    this.#groups.set(`${topic} ${reason}`, group)
  }

  /** The document for `--json`. */
  json(topic: string, executed: boolean): object {
    const { send: selected, ...others } = this.counts
    const targets = [...this.#groups.values()]
    return { topic, executed, selected, ...others, targets, examples: this.#examples, problems: this.#problems }
  }

  print(isExecuted: boolean): void {
    const { send, alreadySent, notSelected, impossible } = this.counts
    const groups = [...this.#groups.values()].sort((a, b) => b.count - a.count)
    const rows = groups.map((group) => [group.topic, group.count, shortened(group.reason, reasonWidth)])
    if (send > 0) print(table(['TO TOPIC', 'LETTERS', 'REASON'], rows))
    if (send > 0 && !isExecuted) {
      const examples = this.#examples.map(({ partition, offset, source, key, value }) => [
        `${partition}:${offset}`,
        source === null ? '-' : shortened(`${source.topic}/${source.partition}:${source.offset}`, reasonWidth),
        shortened(key, valueWidth),
        shortened(value, valueWidth),
      ])
      const more = send > maxExamples ? `\n… and ${count(send - maxExamples)} more` : ''
      print(`\n${table(['LETTER', 'SOURCE', 'KEY', 'VALUE'], examples)}${more}`)
    }
    for (const { partition, offset, problem } of this.#problems)
      say(`Dead letter ${partition}:${offset} cannot be sent: ${shortened(problem, 300)}.`)
    const skipped = [
      ...(alreadySent > 0 ? [`${count(alreadySent)} already sent`] : []),
      ...(notSelected > 0 ? [`${count(notSelected)} not selected`] : []),
      ...(impossible > 0 ? [`${count(impossible)} that cannot be sent`] : []),
    ]
    const result = `${isExecuted ? 'Sent' : 'Would send'} ${plural(send, 'dead letter')}.`
    say(skipped.length === 0 ? result : `${result} Skipped: ${skipped.join(', ')}.`)
    if (!isExecuted && send > 0)
      say('Nothing was sent. Add --execute to send them. Every group that reads these topics will receive them.')
  }
}

function exampleOf({ partition, offset, letter: { source, reason }, content }: Sendable) {
  const textOf = (bytes: Buffer | null): string | null => bytes?.toString('utf8', 0, 1000) ?? null
  return { partition, offset, source: source ?? null, reason, key: textOf(content.key), value: textOf(content.value) }
}

/** Makes text from a record safe for one line of a terminal. */
function shortened(text: string | null, width: number): string {
  const line = visible(text?.slice(0, width + 1) ?? '-').replaceAll('\n', '\\n')
  return line.length > width ? `${line.slice(0, width - 1)}…` : line
}
