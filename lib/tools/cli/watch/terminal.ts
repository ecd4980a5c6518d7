/** Takes over the terminal for a full-screen view. */
import { emitKeypressEvents, type Key } from 'node:readline'

/** The alternate screen, without a cursor, and without the wrapping of lines that have wide characters. */
const [enter, leave] = ['\x1b[?1049h\x1b[?25l\x1b[?7l', '\x1b[?7h\x1b[?25h\x1b[?1049l']

/** Reports keys, such as `up`, `k` or `ctrl-c`, and resizes. Returns a function that restores the terminal. */
export function openScreen(onKey: (name: string) => void, onResize: () => void): () => void {
  const { stdin, stdout } = process
  const pressed = (_: unknown, { name = '', ctrl }: Key): void => onKey(ctrl === true ? `ctrl-${name}` : name)
  let isOpen = true
  const restore = (): void => {
    if (!isOpen) return
    isOpen = false
    process.off('exit', restore)
    stdout.off('resize', onResize).write(leave)
    if (stdin.isTTY) stdin.off('keypress', pressed).setRawMode(false).pause()
  }
  // An uncaught error must not leave the terminal unusable.
  process.once('exit', restore)
  stdout.on('resize', onResize).write(enter)
  if (stdin.isTTY) {
    emitKeypressEvents(stdin)
    // A terminal that has been closed fails the change of its mode.
    stdin
      .on('error', () => undefined)
      .setRawMode(true)
      .on('keypress', pressed)
      .resume()
  }
  return restore
}
