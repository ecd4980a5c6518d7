/** Formats metrics in the Prometheus text format (version 0.0.4). */

/** A value with its labels. */
export interface Sample {
  readonly labels?: Readonly<Record<string, string | number>>
  readonly value: number
  /** A suffix for the family's name, used by the samples of a histogram. */
  readonly suffix?: '_bucket' | '_sum' | '_count'
}

/** A metric with all of its samples. */
export interface MetricFamily {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly samples: Iterable<Sample>
}

/** The media type of the format. */
export const metricsType = 'text/plain; version=0.0.4; charset=utf-8'

/** Creates a family with one unlabeled sample. */
export function single(name: string, type: 'counter' | 'gauge', help: string, value: number): MetricFamily {
  return { name, type, help, samples: [{ value }] }
}

/** Yields the text in chunks, so that a node with many partitions can do other work in between. */
export function* metricsText(families: Iterable<MetricFamily>): Generator<string> {
  for (const { name, type, help, samples } of families) {
    let text = `# HELP ${name} ${help.replace(/\\/g, '\\\\').replace(/\n/g, '\\n')}\n# TYPE ${name} ${type}\n`
    for (const { labels, value, suffix = '' } of samples) {
      text += `${name}${suffix}${labelText(labels)} ${numberText(value)}\n`
      if (text.length < maxPiece) continue
      yield text
      text = ''
    }
    yield text
  }
}

const maxPiece = 64 * 1024

function labelText(labels: Sample['labels']): string {
  if (labels === undefined) return ''
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`)
  return `{${pairs.join(',')}}`
}

function escaped(value: string): string {
  return /[\\"\n]/.test(value) ? value.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n') : value
}

function numberText(value: number): string {
  return value === Infinity ? '+Inf' : value === -Infinity ? '-Inf' : String(value)
}
