/** Renders a report as HTML and as JUnit XML. Names and messages come from users, so every text is escaped. */
import { reportAxisPixels } from '../../../common/chaos-charts.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Lane, Report, Span } from './report.ts'

/** The script and the styles of the page, which the build compiles from lib/web/page/report. */
export interface ReportAssets {
  readonly script: string
  readonly styles: string
}

const tones = { passed: 'good', failed: 'bad', inconclusive: 'warn' } as const

const spanNames: Readonly<Record<Span['kind'], string>> = {
  fault: 'fault',
  running: 'running',
  pause: 'paused',
  leader: 'became a leader',
  election: 'became the controller',
}

/** XML 1.0 cannot represent most control characters, not even as references. */
function escaped(text: string): string {
  return text
    .replaceAll(/[^\t\n\P{Cc}]|\p{Cs}|[\uFFFE\uFFFF]/gu, '\uFFFD')
    .replaceAll(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)
}

const each = <T>(items: readonly T[], render: (item: T) => string): string => items.map(render).join('\n')
const seconds = (ms: Millis): string => `${(ms / 1000).toFixed(1)} s`
const card = (title: string, body: string): string =>
  `<section class="card" aria-label="${title}"><header><h2>${title}</h2></header>${body}</section>`

/** Renders a page that needs no other file. Only its charts need a script, which some CI systems block. */
export function reportHtml(report: Report, { script, styles }: ReportAssets): string {
  const { title, result, reasons, warnings, figures, failures, events } = report
  const facts = Object.entries(report.facts).flatMap(([label, text]) => (text === undefined ? [] : { label, text }))
  const sections = [
    `<h1>${escaped(title)}</h1>`,
    `<section class="banner verdict" role="status" data-tone="${tones[result]}"><b class="figure">${result.toUpperCase()}</b>`,
    `<div>${each(reasons, (reason) => `<p>${escaped(reason)}</p>`)}</div></section>`,
    each(warnings, (warning) => `<p class="warn">${escaped(warning)}</p>`),
    `<dl class="stats">${each(figures, ({ label, value, tone = 'plain' }) => `<div data-tone="${tone}"><dt>${label}</dt><dd class="figure">${value}</dd></div>`)}</dl>`,
    timeline(report),
    failures.length === 0
      ? ''
      : card(
          'Failed records',
          `<ul class="events failures" tabindex="0">${each(failures, ({ kind, text }) => `<li data-tone="bad"><b>${escaped(kind)}</b><span>${escaped(text)}</span></li>`)}</ul>`,
        ),
    events.length === 0
      ? ''
      : card(
          'Events',
          `<ol class="events" tabindex="0">${each(events, ({ at, text, tone }) => `<li data-tone="${tone}"><span>${escaped(text)}</span><time>${seconds(at)}</time></li>`)}</ol>`,
        ),
    card(
      'Run',
      `<dl class="run-facts">${each(facts, ({ label, text }) => `<dt>${label}</dt><dd><code>${escaped(text)}</code></dd>`)}</dl>`,
    ),
  ]
  return `<!doctype html><html lang="en"><meta charset="utf-8"><title>${result.toUpperCase()}: ${escaped(title)}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>${styles}</style>
<main class="report" style="--axis: ${reportAxisPixels}px">
${sections.join('\n')}
</main>
<script>${script.replaceAll('</script', '<\\/script')}</script></html>
`
}

function timeline({ lanes, charts, durationMs }: Report): string {
  const share = (ms: Millis): string => `${((100 * Math.max(0, ms)) / Math.max(1, durationMs)).toFixed(2)}%`
  const span = ({ kind, from, to, text }: Span): string => {
    const label = escaped(`${seconds(from)}${to === undefined ? '' : ` to ${seconds(to)}`}: ${text}`)
    const place = `left: ${share(from)}${to === undefined ? '' : `; width: ${share(to - from)}`}`
    return `<i data-kind="${kind}" role="img" title="${label}" style="${place}">${kind === 'fault' ? escaped(text) : ''}</i>`
  }
  const lane = ({ name, spans }: Lane): string =>
    `<div class="track" role="group" aria-label="${escaped(name)}"><b>${escaped(name)}</b><div>${each(spans, span)}</div></div>`
  const kinds = Object.entries(spanNames).filter(([kind]) =>
    lanes.some(({ spans }) => spans.some((other) => other.kind === kind)),
  )
  const legend = `<p class="legend">${each(kinds, ([kind, name]) => `<span><i data-kind="${kind}"></i>${name}</span>`)}<span>Each mark shows when the run noticed it.</span></p>`
  const plots = each(
    charts,
    (chart) =>
      `<h3>${chart.title}</h3><div class="plot" role="img" aria-label="${chart.title}" data-chart="${escaped(JSON.stringify(chart))}"></div>`,
  )
  return card('Timeline', `${legend}${each(lanes, lane)}${plots}`)
}

/** Renders one test case. An inconclusive run is an error, because a skipped test would leave the build green. */
export function reportJunit(report: Pick<Report, 'title' | 'result' | 'reasons'> & Partial<Report>): string {
  const { title, result, reasons, warnings = [], failures = [], figures = [], facts = {}, durationMs = 0 } = report
  const details = [...reasons, ...failures.map(({ kind, text }) => `${kind}: ${text}`)].join('\n')
  const output = [
    ...reasons,
    ...warnings,
    ...figures.map(({ label, value }) => `${label}: ${value}`),
    ...Object.entries(facts).flatMap(([label, text]) => (text === undefined ? [] : `${label}: ${text}`)),
  ]
  const tag = result === 'failed' ? 'failure' : 'error'
  const message = escaped(reasons.join(' ').replaceAll('\n', ' '))
  const problem =
    result === 'passed' ? '' : `<${tag} type="${result}" message="${message}">${escaped(details)}</${tag}>`
  const time = `time="${(durationMs / 1000).toFixed(3)}"`
  const counts = `tests="1" failures="${Number(result === 'failed')}" errors="${Number(result === 'inconclusive')}"`
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${counts} ${time}>
<testsuite name="samsa chaos" ${counts} ${time}>
<testcase classname="samsa chaos" name="verdict" ${time}>${problem}
<system-out>${escaped([title, ...output].join('\n'))}</system-out>
</testcase>
</testsuite>
</testsuites>
`
}
