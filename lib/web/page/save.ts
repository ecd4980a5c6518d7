/** Saves the recording as one HTML file that plays without a server. */
import { download } from './parts/download.ts'
import { store } from './store.ts'

const maxCharacters = 800_000

/** Downloads a copy of the web UI with its script, styles and the recording inlined. */
export async function saveFile(): Promise<void> {
  const read = async (path: string): Promise<string> => (await fetch(store.connection?.address(path) ?? path)).text()
  const [program, styles] = await Promise.all([read('/page.js'), read('/page.css')])
  const recording = JSON.stringify(store.recording.save(maxCharacters)).replaceAll('<', '\\u003c')
  const page = [
    '<!doctype html><html lang="en"><meta charset="utf-8"><title>Samsa</title>',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<style>${styles}</style><body><script>samsaRecording=${recording}</script>`,
    `<script type="module">${program.replaceAll('</script', '<\\/script')}</script>`,
  ]
  const time = new Date().toISOString().slice(0, 19).replaceAll(':', '-')
  download(new Blob(page, { type: 'text/html' }), `samsa-${time}.html`)
}
