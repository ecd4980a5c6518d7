/** Formats and parses times with the common patterns of Java's SimpleDateFormat: yyyy-MM-dd'T'HH:mm:ss.SSSXXX. */

const token = /'((?:[^']|'')*)'|([A-Za-z])\2*|[^A-Za-z']+/g
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const isZone = (letter: string): boolean => /[XZz]/.test(letter)

const numbers: Readonly<Record<string, (date: Date) => number>> = {
  y: (date) => date.getUTCFullYear(),
  M: (date) => date.getUTCMonth() + 1,
  d: (date) => date.getUTCDate(),
  H: (date) => date.getUTCHours(),
  m: (date) => date.getUTCMinutes(),
  s: (date) => date.getUTCSeconds(),
  S: (date) => date.getUTCMilliseconds(),
}

/** A compiled pattern. */
export interface DateFormat {
  /** Formats a time in the zone that is `offsetMs` ahead of UTC. */
  format(date: Date, offsetMs?: number): string
  /** Returns undefined if the text does not match. `isValid` is false if a field has overflowed, as in February 30. */
  read(
    text: string,
  ): { readonly localMs: number; readonly offsetMs: number | undefined; readonly isValid: boolean } | undefined
  /** Parses as leniently as SimpleDateFormat, in UTC by default. Throws TypeError if the text does not match. */
  parse(text: string): Date
}

/** Compiles a pattern. Throws the result of `invalid` for an unsupported pattern letter. */
export function dateFormat(pattern: string, invalid = (message: string): Error => new TypeError(message)): DateFormat {
  const parts = Array.from(pattern.matchAll(token), ([text, quoted, letter]) => {
    if (letter !== undefined && numbers[letter] === undefined && !isZone(letter))
      throw invalid(
        `"${pattern}" contains the unsupported letter "${letter}". Samsa supports y, M, d, H, m, s, S, X, Z and z.`,
      )
    return { text: quoted === undefined ? text : quoted.replaceAll("''", "'") || "'", letter }
  })
  const letters = parts.flatMap(({ letter }) => letter ?? [])
  const shape = new RegExp(`^${parts.map(({ text, letter }) => shapeOf(text, letter)).join('')}$`)
  return {
    format(date, offsetMs = 0) {
      const local = new Date(date.getTime() + offsetMs)
      return parts
        .map(({ text, letter }) =>
          letter === undefined ? text : isZone(letter) ? zoneText(text, offsetMs) : write(local, text, letter),
        )
        .join('')
    },
    parse(text) {
      const time = this.read(text)
      if (time === undefined) throw new TypeError(`"${text}" does not match the format ${pattern}.`)
      return new Date(time.localMs - (time.offsetMs ?? 0))
    },
    read(text) {
      const match = shape.exec(text)
      if (match === null) return undefined
      const value = new Map(letters.map((letter, index) => [isZone(letter) ? 'X' : letter, match[index + 1] ?? '']))
      const number = (letter: string, standard: number): number => Number(value.get(letter) ?? standard)
      const month = months.indexOf(value.get('M') ?? '') + 1 || number('M', 1)
      const year = number('y', 1970)
      // Date.UTC maps two-digit years to the 1900s, which is right only for 50 to 99.
      const day = Date.UTC(year < 50 ? year + 2000 : year, month - 1, number('d', 1))
      const ms = ((number('H', 0) * 60 + number('m', 0)) * 60 + number('s', 0)) * 1000 + number('S', 0)
      const local = new Date(day + ms)
      const fits = (letter: string): boolean =>
        numbers[letter]?.(local) === (letter === 'M' ? month : number(letter, 0))
      const isValid = letters.every(
        (letter) => isZone(letter) || (letter === 'y' && value.get('y')?.length === 2) || fits(letter),
      )
      return { localMs: day + ms, offsetMs: value.has('X') ? zoneMs(value.get('X')) : undefined, isValid }
    },
  }
}

/** Returns the regular expression for one part of a pattern. A run of pattern letters becomes one capture group. */
function shapeOf(text: string, letter: string | undefined): string {
  if (letter === undefined) return text.replace(/[.*+?^${}()|[\]\\/-]/g, '\\$&')
  if (isZone(letter)) return '(Z|UTC|GMT|[+-]\\d\\d:?(?:\\d\\d)?)'
  return letter === 'M' && text.length > 2 ? '([A-Z][a-z]{2})' : `(\\d{${text.length === 1 ? '1,4' : text.length}})`
}

function write(date: Date, text: string, letter: string): string {
  const value = numbers[letter]?.(date) ?? 0
  if (letter === 'M' && text.length > 2) return months[value - 1] ?? ''
  return letter === 'y' && text.length === 2 ? String(value).slice(-2) : String(value).padStart(text.length, '0')
}

function zoneText(letters: string, offsetMs: number): string {
  if (offsetMs === 0 && !letters.startsWith('Z')) return letters.startsWith('X') ? 'Z' : 'UTC'
  const text = (offsetMs < 0 ? '-' : '+') + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)
  return letters === 'XXX' ? text : text.replace(letters === 'X' ? /:(00)?/ : ':', '')
}

function zoneMs(zone = 'Z'): number {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
}
