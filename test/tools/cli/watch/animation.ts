/** Converts the screens of a terminal to an animated SVG image, which stores each version of a line only once. */

/** A screen, with its SGR sequences, and the time at which it appeared. */
export interface Frame {
  readonly atMs: number
  readonly lines: readonly string[]
}

const [columnWidth, rowHeight, margin] = [8.5, 19, 16]
const styles = {
  1: 'font-weight="bold"',
  2: 'fill="#8b949e"',
  31: 'fill="#ff7b72"',
  32: 'fill="#56d364"',
  33: 'fill="#e3b341"',
}

/** Samsa's styles are never nested, so each sequence ends the previous style. */
function spansOf(line: string): string {
  const escaped = line.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  return escaped.replaceAll(/\x1b\[(\d+)[\d;]*m([^\x1b]*)/g, (_, code, text) =>
    code in styles ? `<tspan ${styles[code]}>${text}</tspan>` : text,
  )
}

/** Returns an image that repeats after `totalMs`. A viewer without animations shows the last frame. */
export function animationOf(frames: readonly Frame[], totalMs: number, columns: number): string {
  const rows = Math.max(...frames.map(({ lines }) => lines.length))
  const elements: string[] = []
  for (let row = 0; row < rows; row++) {
    const changes = frames.filter(({ lines }, index) => lines[row] !== frames[index - 1]?.lines[row])
    for (const [index, { atMs, lines }] of changes.entries()) {
      if ((lines[row] ?? '').trim() === '') continue
      const next = changes[index + 1]
      const times = [0, atMs, ...(next === undefined ? [] : [next.atMs])].map((ms) => +(ms / totalMs).toFixed(4))
      const values = ['0', '1', '0'].slice(0, times.length)
      elements.push(
        `<text x="${margin}" y="${margin + (row + 0.75) * rowHeight}" opacity="${values.at(-1)}">${spansOf(lines[row])}` +
          `<animate attributeName="opacity" values="${values.join(';')}" keyTimes="${times.join(';')}" ` +
          `calcMode="discrete" dur="${totalMs}ms" repeatCount="indefinite"/></text>`,
      )
    }
  }
  const [width, height] = [columns * columnWidth + 2 * margin, rows * rowHeight + 2 * margin]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    '<style>text { white-space: pre; font: 14px Menlo, Consolas, "DejaVu Sans Mono", monospace }</style>',
    `<rect width="${width}" height="${height}" rx="8" fill="#0d1117"/>`,
    '<g fill="#e6edf3" xml:space="preserve">',
    ...elements,
    '</g></svg>\n',
  ].join('\n')
}
