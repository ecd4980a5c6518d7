/** How the tests run the commands of README.md, on this system and on emulated ones. */
import type { PageRun } from '../support/page-run.ts'

const packed = 'test/integration/package.long.test.ts packs and installs'
const kcat = 'kcat is another program'

export const readmeRun: PageRun = {
  files: { 'package.json': '{ "scripts": { "test": "samsa topic create orders" } }' },
  instead: { 'npm start': 'samsa up' },
  omitted: {
    'npm test': 'it runs this test',
    'samsa chaos run --rate 100 -- samsa chaos kill controller --for 2s': 'test/tools/cli/chaos/scenarios.long.test.ts',
    'npm pack': packed,
    'npm install --save-dev PATH/samsa-0.9.0.tgz': packed,
    'echo hello | kcat -P -b 127.0.0.1:9092 -t greetings': kcat,
    'kcat -b 127.0.0.1:9092 -X auto.offset.reset=earliest -e -G friends greetings': kcat,
    'samsa up --secure --host ADDRESS': 'test/tools/cli/up/secure.long.test.ts',
  },
}
