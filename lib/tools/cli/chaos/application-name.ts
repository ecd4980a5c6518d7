/** Derives the application's name in messages from its command. */
import { basename } from 'node:path'

/** The options of `java` whose value is a separate argument, apart from those that name the program. */
const javaValueOptions =
  /^(-cp|-classpath|-p|--(class-path|(upgrade-)?module-path|add-\w+|(limit-modules|patch-module|enable-native-access|source)))$/

/** Returns the name of the application rather than of the interpreter: `billing.js` for `node billing.js`. */
export function applicationName([program = 'the application', ...words]: readonly string[]): string {
  if (!/^javaw?(\.exe)?$/.test(basename(program))) return basename(words.find(isFileName) ?? program)
  // The first operand is the main class, jar, module or source file. Later ones are the application's arguments.
  const main = words.find((word, index) => !/^[-@]/.test(word) && !javaValueOptions.test(words[index - 1] ?? ''))
  return basename(main ?? program)
}

function isFileName(word: string): boolean {
  return /^[^-].*\.\w+$/.test(word)
}
