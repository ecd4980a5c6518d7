/** Replaces lib/common/sizes.ts with sizes that a short history with few records reaches. */

export const smallestPooledBytes = 64
export const readBufferBytes = 256
export const joinedBytes = 100
export const minSegmentBytes = 1024
export const cleaningSizes = { readBytes: 1024, replacementBytes: 2048 }
/** Spare random bytes would outlive their history, and change the next one. */
export const uuidsPerFetch = 1
