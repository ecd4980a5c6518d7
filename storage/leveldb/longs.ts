/** Encodes unsigned integers of up to 53 bits in eight big-endian bytes. */

/** Writes an integer at `offset`. */
export function writeLong(target: Buffer, value: number, offset: number): void {
  target.writeUInt32BE(Math.floor(value / 4294967296), offset)
  target.writeUInt32BE(value % 4294967296, offset + 4)
}

/** Reads the integer at `offset`. */
export function readLong(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset) * 4294967296 + bytes.readUInt32BE(offset + 4)
}
