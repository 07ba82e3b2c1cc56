// An application of the fleet; see ../README.md.
'use strict';

const { NacosConfigClient, NacosNamingClient } = require('nacos');

const { SERVERS, SERVICE, PORT, DATA_IDS } = process.env;
const say = (...words) => process.stdout.write(words.join(' ') + '\n');
const logger = new console.Console(process.stderr);
console.log = console.error;

async function main() {
  const configs = new NacosConfigClient({ serverAddr: SERVERS.split(',') });
  configs.on('error', logger.error);
  for (const dataId of DATA_IDS.split(',')) {
    configs.subscribe({ dataId, group: 'DEFAULT_GROUP' }, content => say(dataId, content));
  }
  const naming = new NacosNamingClient({ logger, serverList: SERVERS });
  naming.on('error', logger.error);
  await naming.ready();
  await naming.registerInstance(SERVICE, { ip: '127.0.0.1', port: Number(PORT) });
  naming.subscribe(SERVICE, list => say('list', ...list.filter(i => i.healthy).map(i => i.port)));
  say('ready');
  process.stdin.on('end', () => process.exit(0)).resume();
}

main();
