/** Tests the web UI's status messages, its display of binary data, and its contrast in light and dark mode. */
import { readdir, readFile } from 'node:fs/promises'
import t from 'tap'
import { statusOf } from '../../../lib/web/page/records/list-status.ts'
import { lineOf } from '../../../lib/web/page/records/values.ts'
import { assertMatch } from '../../support/assertions.ts'

t.test('explains why a record list is empty or incomplete', async (t) => {
  const silent = [2, 5].map((partition) => ({ partition, leader: 2 }))
  t.equal(statusOf({ records: [], silent }, ''), 'Waiting for node 2: records of partitions 2, 5 are missing.')
  assertMatch(
    t,
    statusOf({ records: [{}], silent: [{ partition: 0, leader: -1 }] }, ''),
    /^Waiting for a new leader: records of partition 0 are/,
  )
  t.equal(statusOf({ records: [], silent: [] }, ''), 'No records yet.')
  t.equal(statusOf({ records: [], silent: [] }, '1000'), 'No records from this position on.')
  t.equal(statusOf({ records: [{}], silent: [] }, ''), '')
})

t.test('shows binary keys and values in a distinguishable form', (t) => {
  const line = (...bytes: readonly number[]): string => lineOf({ base64: Buffer.from(bytes).toString('base64') })
  t.equal(line(0, 0, 0, 0, 0, 0, 1, 200), '0x00000000000001c8 (456)', 'a Java long is not mistaken for Avro')
  t.equal(line(255, 255, 255, 254), '0xfffffffe (-2)')
  t.equal(line(1, 255), '0x01ff')
  t.equal(line(0, 0, 0, 0, 42, 6, ...Buffer.from('tea')), 'Avro, schema 42: ····*·tea')
  t.equal(line(0, 0, 0, 0, 42, 2), 'Avro, schema 42: 0x000000002a02')
  t.end()
})

/** WCAG 2.2, success criterion 1.4.3, level AA, for small text. */
const leastContrast = 4.5
/** The background colours on which text appears. */
const backgrounds = ['ground', 'card', 'well', 'accent-soft', 'good-soft', 'warn-soft', 'bad-soft']
/** The background colours of filled buttons, whose text has the colour `--on-fill`. */
const fills = ['accent', 'bad']

t.test('all text colours have enough contrast', async (t) => {
  const folder = 'lib/web/page/styles'
  const css = (await Promise.all((await readdir(folder)).map((name) => readFile(`${folder}/${name}`, 'utf8')))).join('')
  const all = (pattern: RegExp): readonly (readonly string[])[] =>
    Array.from(css.matchAll(pattern), ([, ...groups]) => groups)
  const schemes = new Map(
    all(/--([\w-]+): light-dark\((#\w+), (#\w+)\)/g).map(([name, light, dark]) => [name, { light, dark }] as const),
  )
  const colors = new Set(all(/(?<![\w-])color: ([^;]+);/g).map(([value]) => value))
  colors.delete('inherit')
  colors.delete('var(--tone)')
  for (const [value] of all(/--tone: ([^;]+);/g)) colors.add(value)
  t.ok(colors.size > 5)
  const low = [...colors].flatMap((value = '') =>
    (value === 'var(--on-fill)' ? fills : backgrounds).flatMap((ground) =>
      (['light', 'dark'] as const).flatMap((scheme) => {
        const text = schemes.get(/^var\(--(.+)\)$/.exec(value)?.[1])?.[scheme]
        const ratio = contrast(text, schemes.get(ground)?.[scheme])
        return ratio >= leastContrast ? [] : [`${value} on ${ground}, ${scheme}: ${ratio.toFixed(2)}`]
      }),
    ),
  )
  t.strictSame(low, [])
  const faded = all(/([^{}]+)\{[^{}]*opacity: 0?\./g).map(([selector]) => selector?.trim())
  t.strictSame(faded, ['button:disabled'], 'only disabled buttons are faded')
})

/** Returns the contrast ratio from 1 to 21, or NaN for an unknown colour. */
function contrast(one: string | undefined, other: string | undefined): number {
  const [dark = 0, light = 0] = [luminance(one), luminance(other)].sort((a, b) => a - b)
  return (light + 0.05) / (dark + 0.05)
}

/** Relative luminance of "#abc" or "#aabbcc", as WCAG defines it. */
function luminance(color = ''): number {
  const digits = color.length === 4 ? color.replaceAll(/\w/g, '$&$&') : color
  const [red = NaN, green = NaN, blue = NaN] = [1, 3, 5].map((index) => {
    const part = parseInt(digits.slice(index, index + 2), 16) / 255
    return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4
  })
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue
}
