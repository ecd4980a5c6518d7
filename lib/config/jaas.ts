/** Reads and writes the options of a login module in `sasl.jaas.config`. */

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

/**
 * A comment, a quoted string, a word, or `=`. As in Kafka, one slash starts a comment too. Unlike in Kafka, a value
 * without quotes may contain any character, because existing passwords do.
 */
const token =
  /\/\*.*?(?:\*\/|$)|(?<value>(?=[^\s"';])(?<==\s*)(?:(?!\/\*.*?\*\/)[^\s;"])+)|\/[^\n]*|(?<quote>["'])(?<quoted>(?:\\.|(?!\k<quote>)[^\\])*)\k<quote>|(?<word>(?:(?!\/[*/])[^\s=";])+)|(?<sign>[=;])/gs

/** Parses the `name="value"` options. Text in a comment or a quoted value is never mistaken for another option. */
export function jaasOptions(text: string): ReadonlyMap<string, string> {
  const unescape = (value: string): string => value.replace(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? letter)
  const tokens = [...text.matchAll(token)]
    .map(({ groups: { value, quoted, word, sign } = {} }) => ({
      sign,
      content: quoted === undefined ? (value ?? word) : unescape(quoted),
    }))
    .filter(({ sign, content }) => (sign ?? content) !== undefined)
  return new Map(
    tokens.flatMap(({ sign }, index) => {
      const [name, value] = [tokens[index - 1]?.content, tokens[index + 1]?.content]
      return sign === '=' && name !== undefined && value !== undefined ? [[name, value]] : []
    }),
  )
}

/** Quotes the value of an option. */
export function quoteJaas(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}
