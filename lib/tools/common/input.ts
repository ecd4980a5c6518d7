/** Reads input files and standard input. */
import { readFile } from 'node:fs/promises'
import { buffer as readAll } from 'node:stream/consumers'
import { readFailure } from './failure.ts'
import { decodeText } from './text-encoding.ts'

/** Returns the name of a file for use in messages. `-` is standard input. */
export function inputName(file: string): string {
  return file === '-' ? 'standard input' : file
}

/** Reads a text file, or standard input for `-`. Throws Failure. */
export async function readText(file: string): Promise<string> {
  return decodeText(await readBytes(file), inputName(file))
}

/** Reads a file, or standard input for `-`. Throws Failure. */
export async function readBytes(file: string): Promise<Buffer> {
  try {
    return await (file === '-' ? readAll(process.stdin) : readFile(file))
  } catch (error) {
    throw readFailure(file, error)
  }
}
