/** Parses properties files as Java does. Entries keep their line number for error messages. */

/** A value and where it was set. */
export interface ConfigEntry {
  readonly value: string
  /** The location for error messages: `server.properties:12` or `--set`. */
  readonly where: string
}

/** The entries of a file, and its syntax errors. */
export interface ParsedConfig {
  readonly entries: ReadonlyMap<string, ConfigEntry>
  readonly problems: readonly string[]
}

/**
 * Parses the Java properties format: comments with # or !, continuation lines with a backslash, keys separated by =, :
 * or a space, and escapes. If a key is repeated, the last value wins.
 */
export function parseProperties(fileName: string, text: string): ParsedConfig {
  const entries = new Map<string, ConfigEntry>()
  const problems: string[] = []
  const lines = text.replace(/^\uFEFF/, '').split(/\r\n|\r|\n/)
  for (let i = 0; i < lines.length; i++) {
    const where = `${fileName}:${i + 1}`
    let line = trimStart(lines[i])
    if (line === '' || line.startsWith('#') || line.startsWith('!')) continue
    while (isContinued(line) && i + 1 < lines.length) line = line.slice(0, -1) + trimStart(lines[++i])
    const { key, value } = splitProperty(line)
    entries.set(key, { value, where })
  }
  return { entries, problems }
}

const trimStart = (line: string | undefined): string => (line ?? '').replace(/^[ \t\f]+/, '')

/** Whether the line continues: it ends with an odd number of backslashes. */
const isContinued = (line: string): boolean => (/\\*$/.exec(line)?.[0].length ?? 0) % 2 === 1

function splitProperty(line: string): { key: string; value: string } {
  const match = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s.exec(line)
  return { key: unescape(match?.[1] ?? line), value: unescape((match?.[2] ?? '').trimEnd()) }
}

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

function unescape(text: string): string {
  return text.replace(/\\(u([0-9a-fA-F]{4})|[\s\S]?)/g, (_, letter: string, hex: string | undefined) =>
    hex === undefined ? (escapes[letter] ?? letter) : String.fromCharCode(Number.parseInt(hex, 16)),
  )
}

/** Escapes a value for a properties file. The result is ASCII, because Java reads such files as Latin-1. */
export function escapeProperty(value: string): string {
  return value.replace(/\\|[^ -~]|^ | $/g, (character) => {
    const letter = character === '\\' ? '\\' : Object.keys(escapes).find((key) => escapes[key] === character)
    return `\\${letter ?? `u${character.charCodeAt(0).toString(16).padStart(4, '0')}`}`
  })
}
