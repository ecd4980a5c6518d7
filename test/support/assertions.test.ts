import t, { type Test } from 'tap'
import {
  assertExcludes,
  assertMatch,
  assertRejects,
  assertThrows,
  between,
  containing,
  findMismatches,
} from './assertions.ts'

/** A fake test object, so that a failed assertion only returns false. */
const silent = { pass: () => true, fail: () => false } as unknown as Test

/** Each row has a pattern, a value that matches it, and values that do not. */
const cases: readonly (readonly [pattern: unknown, accepted: unknown, ...rejected: unknown[]])[] = [
  [[], [], [1], {}, '', undefined],
  [[1], [1], [1, 2], [], ['1'], new Set([1])],
  ['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'],
  [/undefined|1/g, 'a 1', 'b', undefined, 1, ['1']],
  [containing('a.(b)'), '-a.(b)-', 'a-b'],
  [1, 1, '1', 1n, true],
  [between(1, 2), 2, 0.5, 3, '2', NaN, undefined],
  [null, null, undefined, 0],
  [NaN, NaN, 0],
  [{ a: undefined }, {}, { a: null }, { a: 0 }, undefined],
  [{ a: { b: [{ c: 1 }] } }, { a: { b: [{ c: 1, d: 2 }] }, e: 3 }, { a: { b: [{ c: 1 }, { c: 1 }] } }, { a: null }],
  [{}, {}, { a: 1 }, [], new Map([[1, 1]])],
  [Object, { a: 1 }, null, 'a'],
  [Number, 0, NaN, '1', 1n],
  [String, '', undefined],
  [TypeError, new TypeError('a'), new Error('a')],
  [Function, () => true, {}],
  [new Error('a'), new Error('a'), new Error('ab'), new TypeError('a')],
  [Buffer.from('a'), new Uint8Array([97]), Buffer.from('ab'), 'a'],
  [new Int32Array([1]), new Int32Array([1]), new Int32Array([1, 2])],
  [new Set([1]), new Set([1]), new Set([1, 2]), [1]],
  [new Map([[1, { a: 1 }]]), new Map([[1, { a: 1, b: 2 }]]), new Map([[2, { a: 1 }]]), new Map([[1, { a: 2 }]])],
  [new Map(), new Map(), new Map([[1, 1]])],
  [new Date(1), new Date(1), new Date(2), 1],
]

t.test('assertMatch allows extra object keys, and rejects every other difference', (t) => {
  for (const [pattern, accepted, ...rejected] of cases) {
    assertMatch(t, accepted, pattern)
    for (const value of rejected) t.equal(assertMatch(silent, value, pattern), false, 'rejects', { value, pattern })
  }
  t.end()
})

t.test('every mismatch is reported with its path', (t) => {
  t.strictSame(findMismatches({ isr: [1, 2], logs: [{ end: 3 }] }, { isr: [1], logs: [{ end: 4 }] }), [
    'value.isr: expected [ 1 ], found [ 1, 2 ]',
    'value.logs[0].end: expected 4, found 3',
  ])
  t.end()
})

t.test('assertExcludes passes only for a string that does not contain the given substring', (t) => {
  assertExcludes(t, 'abc', /d/)
  assertExcludes(t, 'abc', '.')
  t.equal(assertExcludes(silent, 'abc', 'b'), false)
  t.equal(assertExcludes(silent, 'abc', /b/), false)
  t.equal(assertExcludes(silent, undefined, /b/), false)
  t.end()
})

t.test('assertThrows and assertRejects require an error that matches', async (t) => {
  const error = Object.assign(new Error('the disk is full'), { code: 'ENOSPC' })
  const fail = (): never => {
    throw error
  }
  assertThrows(t, fail, /disk/)
  await assertRejects(t, Promise.reject(error), { code: 'ENOSPC' })
  await assertRejects(t, fail, error)
  t.equal(assertThrows(silent, fail, { message: 'disk' }), false)
  t.equal(
    assertThrows(silent, () => error, Error),
    false,
  )
  t.equal(await assertRejects(silent, Promise.reject(error), { code: 'ENO' }), false)
  t.equal(await assertRejects(silent, Promise.resolve(error), Error), false)
})
