/** Runs the commands in the introductory documentation pages, each page on a fresh cluster. */
import t from 'tap'
import { kafkaDetectors } from '../../support/failure-detectors.ts'
import { type PageRun, runPage } from '../../support/page-run.ts'
import { pageSection } from '../../support/pages.ts'
import { chooseSeed } from '../../support/seed.ts'

// The pages run concurrently, because they spend most of their time waiting for nodes.
t.jobs = 3

const packed = 'test/integration/package.long.test.ts packs and installs'
const otherTools = 'needs tools of other languages'
const aMinute = 'takes a minute; test/tools/cli/chaos/run.long.test.ts has short ones'
/** A shell expression for the cluster's bootstrap addresses. */
const addresses = `"$(grep -om1 '127[^"]*' .samsa/cluster.json)"`

/** Returns the first JavaScript example below a heading. */
const firstProgram = (path: string, heading: string): string =>
  /^```js\n([^]*?)^```/m.exec(pageSection(path, heading))?.[1] ?? ''

const pages: Readonly<Record<string, PageRun>> = {
  'docs/start/tutorial.md': {
    configs: { ...kafkaDetectors, 'log.cleaner.backoff.ms': '500' },
    omitted: { 'samsa chaos run': aMinute },
    instead: {
      'kill %1 %2': 'kill %1 %2; wait',
      // Delete the topic "another", which may have been created despite the missing majority and would change the
      // counts.
      'samsa up --nodes 4': 'samsa topic delete another; samsa up --nodes 4',
      'sleep 20; samsa storage dump prices/0': 'samsa storage dump prices/0',
    },
  },
  'docs/operate/backup.md': {},
  // A new cluster is already finalized; test/integration/finalize-upgrade.long.test.ts starts from data of 0.3.0.
  'docs/operate/upgrading.md': {
    before: ['samsa up', 'samsa topic create orders'],
    instead: { 'samsa cluster safe-to-stop ID --wait': 'samsa cluster safe-to-stop 2 --wait' },
  },
  'docs/reference/older-releases.md': { before: ['samsa up', 'samsa topic create orders'] },
  'docs/test/temporary-clusters.md': {
    files: {
      'package.json': '{ "scripts": { "test": "samsa topic list" } }',
      'kill.mjs': `import { execFileSync } from 'node:child_process'
${firstProgram('docs/test/temporary-clusters.md', '## Inject faults')}`,
      'topics.yaml': 'topics: { orders: { partitions: 1 } }',
      'orders.jsonl': 'coffee\n',
    },
    instead: {
      'npx samsa exec --topics topics.yaml -- pytest':
        'npx samsa exec --topics topics.yaml -- samsa topic describe orders',
      'samsa exec --env KAFKA_URL -- npm test': `samsa exec --env KAFKA_URL -- sh -c 'test "$KAFKA_URL" = "$KAFKA_BROKERS"'`,
      'npx samsa exec --from shop -- npm test': 'npx samsa exec --from shop -- samsa consume orders -n 1',
      'npx samsa exec --nodes 3 -- npm test': 'npx samsa exec --nodes 3 --topics topics.yaml -- node kill.mjs',
      'npx samsa up': 'npx samsa up --nodes 1',
      'samsa up --from shop': 'samsa down --wipe; samsa up --from shop',
    },
    omitted: {
      'npm install --save-dev PATH/samsa-0.9.0.tgz': packed,
    },
  },
  'docs/test/fixtures-by-language.md': {
    files: { 'orders.test.mjs': firstProgram('docs/test/fixtures-by-language.md', '## Node.js') },
    omitted: {
      'npx samsa exec -- vitest run': otherTools,
      'npx samsa exec -- pytest': otherTools,
      'npx samsa exec -- mvn test': otherTools,
      'npx samsa exec -- go test ./...': otherTools,
      'npx samsa exec -- cargo test': otherTools,
    },
  },
  'docs/operate/clusters.md': {
    instead: {
      'samsa up --dir other --port 9192': 'samsa up --dir other --port 0 --nodes 1',
      'samsa up --nodes 5': 'samsa up --nodes 3',
      'samsa up --set KEY=VALUE': 'samsa down --dir other; samsa up --dir other --set num.partitions=6',
      'samsa up --dir copy': 'cp -a other copy; samsa up --dir copy 2>&1 | sed s,tour/other,tour/.samsa,',
      'samsa leader elect --bootstrap HOST:9092': `samsa leader elect --bootstrap ${addresses}`,
      'samsa cluster describe --bootstrap HOST:9092': `samsa cluster describe --bootstrap ${addresses}`,
      'samsa quorum describe --bootstrap HOST:9092': `samsa quorum describe --bootstrap ${addresses}`,
      'samsa quorum add-voter ID@HOST:PORT:DIRECTORY': 'samsa quorum add-voter 2',
      'samsa quorum remove-voter ID': 'samsa quorum remove-voter 2',
      'samsa wait healthy --timeout 1h --bootstrap HOST:9092': `samsa wait healthy --bootstrap ${addresses}`,
      'samsa status --bootstrap HOST:9092': `samsa status --bootstrap ${addresses}`,
      'samsa cluster maintenance enable ID': 'samsa cluster maintenance enable 2',
      'samsa cluster maintenance disable ID': 'samsa cluster maintenance disable 2',
      'samsa cluster decommission ID': 'samsa cluster decommission 3',
      'samsa config unset broker ID cordoned.log.dirs': 'samsa config unset broker 3 cordoned.log.dirs',
      'samsa cluster safe-to-stop ID --wait': 'samsa cluster safe-to-stop 2 --wait',
      'samsa node stop ID': 'samsa node stop 2',
      'samsa node restart ID': 'samsa node restart 2',
    },
    omitted: {
      'samsa up --nodes 3 --controllers 3': 'test/tools/cli/up/cluster.long.test.ts',
      'samsa quorum describe --bootstrap-controller HOST:10092': 'test/integration/operations.long.test.ts',
      'samsa up --foreground': 'test/tools/cli/up/foreground.long.test.ts',
      'samsa up --foreground --only 1': 'test/tools/cli/up/foreground.long.test.ts',
      'samsa up --foreground --only 2': 'test/tools/cli/up/foreground.long.test.ts',
      'samsa up --foreground --only 3': 'test/tools/cli/up/foreground.long.test.ts',
      'samsa up --host 192.168.1.20': 'needs an address that others reach',
      'samsa node start --config FILE': 'runs until it is stopped; test/integration/configured-nodes.ts',
      'samsa node start --data DIR': 'runs until it is stopped; test/tools/cli/up/background.long.test.ts',
    },
  },
  'docs/develop/consumer-groups.md': {
    before: ['samsa up --nodes 1', 'samsa topic create T', 'seq 9 | samsa produce T', 'samsa consume T --group G -n 5'],
    instead: {
      'samsa group lag [--watch]': 'samsa group lag',
      'samsa group reset G': 'samsa group reset G --all-topics --shift-by -2',
      'samsa group delete-offsets G --topic T[:P,…]':
        'samsa consume T --group G --exit-at-end; samsa group delete-offsets G --topic T:0',
    },
    omitted: {
      'samsa transaction abort ID': 'there is no transaction; test/tools/cli/transaction/transaction.long.test.ts',
    },
  },
  'docs/develop/share-groups.md': {
    files: {
      'worker.mjs': firstProgram('docs/develop/share-groups.md', '## Run a worker and redrive its dead letters'),
    },
    instead: {
      'node worker.mjs': `KAFKA_BROKERS=${addresses} node worker.mjs`,
      'node worker.mjs fixed': `KAFKA_BROKERS=${addresses} node worker.mjs fixed`,
      'samsa redrive TOPIC': 'samsa redrive dlq.workers',
      'samsa explain group': 'samsa explain group workers',
    },
  },
  'docs/start/topics.md': {
    before: ['samsa up', 'samsa topic create orders --partitions 6 --replication-factor 2', 'samsa topic create test'],
    instead: {
      'samsa topic apply': 'samsa topic apply --help',
      'samsa up --topics FILE': 'samsa up --topics topics.yaml',
    },
  },
  'docs/operate/clients.md': {
    before: ['samsa up --nodes 1', 'samsa topic create orders'],
    instead: { 'samsa topic list --unused 7d': 'samsa topic list --unused 1ms' },
    omitted: {
      'samsa topic delete --dry-run': 'test/tools/cli/clients/rejections.long.test.ts',
      'samsa explain group': 'test/tools/cli/explain/cluster-problems.long.test.ts',
    },
  },
  'docs/operate/explain.md': {
    before: ['samsa up', 'samsa topic create orders'],
    omitted: { 'samsa explain group billing': 'needs a stuck group; test/client/explain' },
  },
  'docs/test/cluster-faults.md': {
    // The duration of the faults suits the default timeouts.
    configs: {},
    before: ['samsa up'],
    instead: {
      'samsa chaos run --seconds 300 --seed 7': 'samsa chaos run --seconds 3 --seed 7 --rate 100 --allow-no-effect',
      'samsa chaos run --hold 15s --max-outage 5s':
        'samsa chaos run --hold 1s --max-outage 30s --seconds 3 --seed 7 --rate 100 --allow-no-effect && ! grep kill-all "$(ls -t .samsa/chaos/*.jsonl | head -1)"',
      'samsa chaos check .samsa/chaos/FILE': 'samsa chaos check "$(ls .samsa/chaos/*.jsonl | head -1)"',
    },
    omitted: {
      'samsa chaos run': aMinute,
      ...Object.fromEntries(
        [
          'samsa up --nodes 6 --racks a,b,c',
          'samsa chaos kill rack:a --for 5s',
          'samsa chaos split rack:a/rack:b,rack:c --for 5s',
          'samsa chaos link rack:a rack:b --delay 30ms',
        ].map((command) => [command, 'needs another cluster; test/tools/cli/up/racks.long.test.ts']),
      ),
      'samsa chaos run --faults wipe,rollback,kill': aMinute,
      'samsa chaos run --workload engine --faults isolate,kill-all --hold 4s --seconds 12 --partitions 3 --rate 12 --seed 17':
        'test/bench/planted runs it',
      'samsa chaos at before-offset-commit:error --group billing': 'needs a running application; test/tools/chaos',
      'samsa chaos at after-produce:drop --topic invoices': 'needs a running application; test/tools/chaos',
    },
  },
  'docs/test/timeouts-and-retries.md': { before: ['samsa up --nodes 1', 'samsa topic create orders'] },
  'docs/reference/command-conventions.md': {
    before: ['samsa up --nodes 1', 'samsa topic create orders'],
    instead: {
      'samsa profile create prod -b HOST:PORT --command-config FILE':
        'export SAMSA_PROFILES_FILE=profiles.json; samsa profile create prod -b 127.0.0.1:1 --command-config /dev/null',
      'samsa produce --transaction': 'seq 9 | samsa produce orders --transaction',
      'samsa produce --json': 'samsa produce orders --json < record.json',
      'samsa consume --json': 'samsa consume orders --json --exit-at-end',
    },
    files: {
      'orders.csv': 'id,item\n1,tea\n',
      'record.json':
        pageSection('docs/reference/command-conventions.md', '## JSON records').match(/^\{.*\}$/m)?.[0] ?? '',
    },
    omitted: {
      'samsa down --wipe': 'every page ends with it',
      'samsa wait group billing --members 3': 'test/tools/cli/reports/scripts.long.test.ts',
      'samsa wait group billing --caught-up': 'test/tools/cli/reports/scripts.long.test.ts',
      'samsa profile use --forget-local': 'test/tools/cli/target/selection.long.test.ts',
      'samsa up --secure': 'test/tools/cli/up/secure.long.test.ts',
    },
  },
}

/** If this pattern is set, only the matching pages run, and only on secured clusters. */
const pattern = process.env['SECURED_PAGES']
for (const [path, page] of pattern === undefined ? Object.entries(pages) : [])
  t.test(path, { buffered: true }, (t) => runPage(t, path, page))

/** The example programs of the excluded pages have no credentials, or create their own clusters. */
const securable = Object.keys(pages).filter((path) => !/share-groups|temporary-clusters|fixtures-by/.test(path))
const secured =
  pattern === undefined ? [securable[chooseSeed() % securable.length]] : securable.filter((path) => path.match(pattern))
for (const path of secured)
  t.test(`${path}, secured`, { buffered: true }, (t) => runPage(t, path, { ...pages[path], isSecure: true }))
