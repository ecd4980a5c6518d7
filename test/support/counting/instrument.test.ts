/** Tests that counted code keeps its result, and counts each kind of work. */
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { instrument } from './instrument.ts'

const cases = [
  ['let sum = 0; for (let i = 0; i < 5; i++) sum += i; sum', 10, 5],
  ['let i = 0; outer: while (i < 3) { i++; do continue outer; while (true) }; i', 3, 6],
  ['class A { get b() { return 7 } }; new A().b', 7, 1],
  ['list.map((value) => ({ value })).length', 80, 80],
  ['list.indexOf(79)', 79, 10],
  ['(() => [...new Set(list)])().length', 80, 21],
  ['list.slice(0, 16).length', 16, 2],
  ['let rest; [, ...rest] = list; rest.missing?.includes(1)', undefined, 0],
]

for (const [code, result, operations] of cases) {
  const context = { list: [...Array(80).keys()] }
  const actual = runInNewContext(instrument(code), context)
  t.strictSame({ result: actual, operations: context.operationCounter[0] }, { result, operations }, code)
}
