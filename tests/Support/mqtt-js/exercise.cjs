// Usage: node exercise.cjs CERTIFICATE TOKEN URL...
// Uses each address with MQTT 3.1, 3.1.1 and 5, and prints a line for each run that has passed.
const assert = require('node:assert/strict');
const { randomBytes } = require('node:crypto');
const { on } = require('node:events');
const { readFileSync } = require('node:fs');
const mqtt = require('../../artifacts/mqtt-js/node_modules/mqtt');

const [certificate, token, ...urls] = process.argv.slice(2);

async function connect(url, options) {
  const client = mqtt.connect(url, {
    username: 'any', password: token, ca: readFileSync(certificate), reconnectPeriod: 0, ...options,
    protocolId: options.protocolVersion === 3 ? 'MQIsdp' : 'MQTT',
  });
  const messages = on(client, 'message');
  client.next = async () => (await messages.next()).value[2];
  client.answer = await new Promise((resolve, reject) => client
    .once('connect', resolve).once('error', reject)
    .once('close', () => reject(new Error('The connection was closed.'))));
  return client;
}

async function exercise(url, protocolVersion) {
  const root = `${new URL(url).port}-${protocolVersion}`;
  const session = {
    protocolVersion, clientId: root, clean: false, properties: { sessionExpiryInterval: 600 },
  };
  await assert.rejects(connect(url, { protocolVersion, password: 'wrong' }),
    { code: protocolVersion === 5 ? 0x86 : 4 });

  const publisher = await connect(url,
    { protocolVersion, will: { topic: `${root}/status`, payload: 'offline', qos: 1 } });
  await publisher.publishAsync(`${root}/status`, 'online', { qos: 1, retain: true });
  let subscriber = await connect(url, session);
  await subscriber.subscribeAsync(`${root}/#`, { qos: 2 });
  const retained = await subscriber.next();
  assert.deepEqual([`${retained.payload}`, retained.retain], ['online', true]);

  for (const qos of [2, 1, 0]) {
    const [name, payload] = [`${root}/Halle 2/v1.0/é`, randomBytes(100_000)];
    const properties = { contentType: 'image/png', responseTopic: 'answers' };
    await publisher.publishAsync(name, payload, { qos, properties });
    const message = await subscriber.next();
    assert.deepEqual([message.topic, message.qos], [name, qos]);
    assert.ok(message.payload.equals(payload));
    if (protocolVersion === 5) assert.deepEqual(message.properties, properties);
  }

  await subscriber.endAsync();
  await publisher.publishAsync(`${root}/later`, 'kept', { qos: 1 });
  subscriber = await connect(url, session);
  assert.equal(subscriber.answer.sessionPresent, protocolVersion > 3);
  assert.equal((await subscriber.next()).topic, `${root}/later`);

  await publisher.endAsync(true);
  assert.equal(`${(await subscriber.next()).payload}`, 'offline');
  await subscriber.endAsync();
}

async function main() {
  for (const url of urls) {
    for (const version of [3, 4, 5]) {
      await exercise(url, version);
      console.log(`${url} ${version}`);
    }
  }
}

main();
