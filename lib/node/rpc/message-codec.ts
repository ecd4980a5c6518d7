/**
 * Encodes and decodes the messages of lib/common/message.ts. The code for a message is generated on first use, and only
 * from Samsa's own schemas. docs/adr/0001-codecs.md explains why.
 */
import protobuf from 'protobufjs/minimal.js'
import type { Type } from '../../common/message.ts'
import type { Steps } from '../../common/steps.ts'
import { generateSource, type WriteMode } from './generate-message-codec.ts'

/** Thrown for invalid bytes, which indicate a bug in another node or a client that is not a node. */
export class MalformedMessageError extends Error {
  override readonly name = 'MalformedMessageError'
  /** True if the message has a field or an enum value that a later release may have added. */
  readonly isUnknown: boolean

  constructor(
    message: string,
    { isUnknown = false, cause }: { readonly isUnknown?: boolean; readonly cause?: unknown } = {},
  ) {
    super(message, { cause })
    this.isUnknown = isUnknown
  }
}

/** Encodes and decodes one type of message. */
export interface MessageCodec<T> {
  /** The table from which the files in docs/proto are generated. */
  readonly type: Type<T>
  encode(value: T): Uint8Array
  /** Like `encode`, for a message with long lists. A short message takes one step. */
  encodeInSteps(value: T): Steps<Uint8Array>
  /** Decodes a message. Throws MalformedMessageError. */
  decode(bytes: Uint8Array): T
}

const itemsPerStep = 1000

interface Generated {
  readonly write: (writer: protobuf.Writer, value: unknown) => Steps | undefined
  readonly read: (reader: protobuf.Reader, end: number) => unknown
}

/**
 * Creates the codec of a message type. `unknown` selects whether fields from later releases are ignored or rejected.
 */
export function messageCodec<T>(type: Type<T>, unknown: 'ignore' | 'refuse' = 'ignore'): MessageCodec<T> {
  let generated: Generated | undefined
  let stepwise: Generated | undefined
  const code = (): Generated => (generated ??= generate(type, unknown, 'atOnce'))
  return {
    type,
    encode(value) {
      const writer = protobuf.Writer.create()
      code().write(writer, value)
      return writer.finish()
    },
    *encodeInSteps(value) {
      let items = 0
      const writer = Object.assign(protobuf.Writer.create(), { isStepDone: () => ++items % itemsPerStep === 0 })
      stepwise ??= generate(type, unknown, 'inSteps')
      yield* stepwise.write(writer, value) as Steps
      return writer.finish()
    },
    decode(bytes) {
      const reader = protobuf.Reader.create(bytes)
      try {
        return code().read(reader, reader.len) as T
      } catch (error) {
        if (error instanceof MalformedMessageError) throw error
        throw new MalformedMessageError('invalid protobuf', { cause: error })
      }
    },
  }
}

function generate(type: Type, unknown: 'ignore' | 'refuse', mode: WriteMode): Generated {
  const { source, used } = generateSource(type, unknown, mode)
  // oxlint-disable-next-line typescript/no-implied-eval -- the source comes only from our own tables
  const make = new Function('u', 'h', source) as (used: readonly unknown[], called: typeof helpers) => Generated
  return make(used, helpers)
}

/** Whether the next varint has at most four bytes, so that protobufjs can read it as 32 bits without allocating. */
function isShortVarint({ buf, pos, len }: protobuf.Reader): boolean {
  for (let i = pos; i < pos + 4 && i < len; i++) if ((buf[i] as number) < 0x80) return true
  return false
}

/** Converts a 64-bit integer. protobufjs returns an object if the package `long` is installed. */
function safeInteger(value: number | object): number {
  const number = typeof value === 'number' ? value : (value as { toNumber(): number }).toNumber()
  if (Number.isSafeInteger(number)) return number
  throw new MalformedMessageError(`${number} instead of an integer`)
}

/** The helper functions that generated code calls. */
const helpers = {
  none: Object.freeze([]),
  uint64: (reader: protobuf.Reader): number => (isShortVarint(reader) ? reader.uint32() : safeInteger(reader.uint64())),
  sint64: (reader: protobuf.Reader): number => (isShortVarint(reader) ? reader.sint32() : safeInteger(reader.sint64())),
  wordAt(words: readonly string[], otherwise: string | undefined, word: string): string {
    if (words.includes(word)) return word
    if (otherwise !== undefined) return otherwise
    throw new MalformedMessageError(`expected one of ${words.join(', ')}, got "${word.slice(0, 100)}"`, {
      isUnknown: true,
    })
  },
  /** Returns the name of an enum code, or undefined for a code from a later release. */
  nameOf(codes: Readonly<Record<string, number>>, code: number): string | undefined {
    for (const name in codes) if (codes[name] === code) return name
    return undefined
  },
  knownNameOf(codes: Readonly<Record<string, number>>, code: number): string {
    const name = helpers.nameOf(codes, code)
    if (name === undefined) throw new MalformedMessageError(`unknown code ${code}`, { isUnknown: true })
    return name
  },
  refused(problem: string): MalformedMessageError {
    return new MalformedMessageError(problem)
  },
  missing(name: string): MalformedMessageError {
    return new MalformedMessageError(`${name} is missing`)
  },
  unknown(number: number): MalformedMessageError {
    return new MalformedMessageError(`unknown field ${number}`, { isUnknown: true })
  },
  overrun(): MalformedMessageError {
    return new MalformedMessageError('a field is longer than its message')
  },
}
