/** Reads passwords from the terminal or stdin, because command-line arguments are visible to other local users. */
import type { ReadStream } from 'node:tty'
import { usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'

/** Prompts for a password twice on a terminal, or reads the first line of stdin. Throws Failure if it is empty. */
export async function readPassword(user: string): Promise<string> {
  const { stdin } = process
  const password = stdin.isTTY ? await typePassword(stdin, user) : firstLine(await readText('-'))
  if (password === '')
    throw usageFailure(
      'the password is empty.',
      'Pass the password as the first line of standard input, or use --generate.',
    )
  return password
}

function firstLine(text: string): string {
  return text.split(/\r?\n/, 1)[0] ?? ''
}

async function typePassword(stdin: ReadStream, user: string): Promise<string> {
  const password = await typeHidden(stdin, `Password for ${user}: `)
  if ((await typeHidden(stdin, 'Repeat the password: ')) !== password) throw usageFailure('the passwords do not match.')
  return password
}

/** Reads a line without echoing it. */
function typeHidden(stdin: ReadStream, prompt: string): Promise<string> {
  process.stderr.write(prompt)
  return new Promise((resolve, reject) => {
    let typed = ''
    const end = (): void => {
      stdin.off('data', read)
      stdin.setRawMode(false)
      stdin.pause()
      process.stderr.write('\n')
    }
    const read = (chunk: Buffer): void => {
      for (const letter of chunk.toString()) {
        if (letter === '\r' || letter === '\n') {
          end()
          return resolve(typed)
        }
        if (letter === '\u0003' || letter === '\u0004') {
          end()
          return reject(usageFailure('no password was given.'))
        }
        typed = letter === '\u007f' || letter === '\b' ? typed.slice(0, -1) : typed + letter
      }
    }
    stdin.setRawMode(true)
    stdin.on('data', read)
    stdin.resume()
  })
}
