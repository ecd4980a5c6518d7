/** Tests the name by which messages call an application. */
import t from 'tap'
import { applicationName } from '../../../../lib/tools/cli/chaos/application-name.ts'

const names = {
  'node --inspect src/billing.js prod': 'billing.js',
  './ledger --fast': 'ledger',
  'java -cp classes Billing prod': 'Billing',
  '/usr/bin/java -Xmx1g -cp classes:lib/kafka-clients.jar com.shop.Billing app.yaml': 'com.shop.Billing',
  'java --add-opens java.base/java.nio=ALL-UNNAMED -jar target/billing.jar prod': 'billing.jar',
  'java -p mods -m shop/com.shop.Billing': 'com.shop.Billing',
}

for (const [command, name] of Object.entries(names)) t.equal(applicationName(command.split(' ')), name, command)
