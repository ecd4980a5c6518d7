/**
 * Draws the ratios in the first table of docs/reference/benchmarks.md, and rewrites the committed chart if UPDATE is 1.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'

const [page, target] = ['docs/reference/benchmarks.md', 'docs/reference/benchmarks.svg']
const [width, top, rowHeight] = [900, 64, 40]
const colors = { speed: '#0b62a4', efficiency: '#c2570c' }
/** The axis is logarithmic, so that twice and half have the same distance from Kafka. */
const xOf = (ratio: number) => Math.round(530 + 84 * Math.log2(ratio))

/** Returns each workload's first result and its CPU time as median, minimum and maximum. Higher is better. */
function readWorkloads() {
  const table = readFileSync(page, 'utf8')
    .split('\n\n')
    .find((block) => block.startsWith('|'))
  const workloads = []
  for (const line of table.split('\n').slice(2)) {
    const [, title, result, , , cell] = line.split('|').map((text) => text.trim())
    const ratios = cell.match(/[\d.]+/g).map((ratio) => Number(ratio) ** (result.endsWith('/s') ? 1 : -1))
    if (title !== '') workloads.push({ title: title.replace(/\*$/, ''), speed: ratios })
    else if (result.startsWith('CPU')) workloads.at(-1).efficiency = ratios
  }
  return workloads
}

const text = (x: number, y: number, anchor: string, content: string, color = '#222') =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${color}">${content}</text>`

const range = ([median, from, to]: number[], y: number, color: string) =>
  `<path d="M${xOf(from)} ${y}H${xOf(to)}" stroke="${color}" stroke-width="2"/><circle cx="${xOf(median)}" cy="${y}" r="4" fill="${color}"/>`

const workloads = readWorkloads()
const bottom = top + rowHeight * workloads.length
const expected = [
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom + 30}" font-family="sans-serif" font-size="13">`,
  `<!-- Generated from ${page} by \`npm run generate\`. Do not edit. -->`,
  '<rect width="100%" height="100%" fill="#fff"/>',
  text(width / 2, 22, 'middle', 'Samsa relative to a warm Kafka cluster: median and range (higher is better)'),
  text(width / 2 - 12, 46, 'end', '● rate, or the inverse of the p50 latency', colors.speed),
  text(width / 2 + 12, 46, 'start', '● work per CPU second', colors.efficiency),
  ...[0.25, 0.5, 1, 2, 4, 8, 16].flatMap((ratio) => [
    `<path d="M${xOf(ratio)} ${top}V${bottom}" stroke="${ratio === 1 ? '#222' : '#ddd'}"/>`,
    text(xOf(ratio), bottom + 18, 'middle', ratio === 1 ? 'Kafka' : `${ratio}×`),
  ]),
  ...workloads.flatMap(({ title, speed, efficiency }, row) => {
    const y = top + rowHeight * (row + 0.5)
    return [
      text(348, y + 4, 'end', title),
      range(speed, y - 6, colors.speed),
      range(efficiency, y + 6, colors.efficiency),
    ]
  }),
  '</svg>\n',
].join('\n')

if (process.env['UPDATE'] === '1') writeFileSync(target, expected)
t.equal(readFileSync(target, 'utf8'), expected)
