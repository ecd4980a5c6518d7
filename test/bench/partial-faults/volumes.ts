/** A file system in an image file, which can be frozen without affecting anything else on the machine. */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'

export class Volume {
  readonly path: string
  #isFrozen = false

  constructor(path: string) {
    this.path = path
    const image = `${path}.image`
    mkdirSync(path)
    execFileSync('truncate', ['--size=4G', image])
    execFileSync('mkfs.ext4', ['-q', '-E', 'lazy_journal_init=1', image])
    execFileSync('mount', ['-o', 'loop,noinit_itable', image, path])
    // A process that waits for a frozen file system cannot be killed.
    process.on('exit', () => this.thaw())
  }

  freeze(): void {
    execFileSync('fsfreeze', ['--freeze', this.path])
    this.#isFrozen = true
  }

  thaw(): void {
    if (this.#isFrozen) execFileSync('fsfreeze', ['--unfreeze', this.path])
    this.#isFrozen = false
  }

  unmount(): void {
    execFileSync('umount', ['--lazy', this.path])
  }
}
