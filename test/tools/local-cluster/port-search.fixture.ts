/** Prints 60 free ports without listening on them, and runs until its standard input ends. */
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'

const ports: number[] = []
while (ports.length < 60) ports.push(await freePort())
console.log(JSON.stringify(ports))
process.stdin.resume()
