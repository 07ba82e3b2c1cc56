// Runs the commands of its standard input on one configuration; see ../README.md.
'use strict';

const readline = require('node:readline');
const { NacosConfigClient } = require('nacos');

const dataId = 'app.yaml';
const group = 'DEFAULT_GROUP';
const say = (word, value) => process.stdout.write(`${word} ${value ?? ''}\n`);
console.log = console.error;

async function main() {
  const sdk = new NacosConfigClient({ serverAddr: process.env.SERVERS.split(',') });
  sdk.on('error', console.error);
  sdk.subscribe({ dataId, group }, content => say('changed', content));
  const commands = {
    get: () => sdk.getConfig(dataId, group),
    publish: content => sdk.publishSingle(dataId, group, content),
    remove: () => sdk.remove(dataId, group),
  };
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, content] = line.split(' ');
    say('result', await commands[command](content).catch(error => JSON.stringify(error.message)));
  }
  process.exit(0);
}

main();
